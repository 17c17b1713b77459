namespace Store.Agent.Members;

/// <param name="Endpoint">The client URL of the member beside the agent.</param>
/// <param name="CaFile">Null takes the system's authorities.</param>
public sealed record MemberOptions(
    Uri Endpoint,
    string? CaFile,
    string? CertFile,
    string? KeyFile,
    string? User,
    string? PasswordFile
)
{
    /// <summary>Where it comes from no file.</summary>
    public string? Password { get; init; }

    /// <summary>Takes any certificate for the member's.</summary>
    public bool InsecureSkipVerify { get; init; }
}
