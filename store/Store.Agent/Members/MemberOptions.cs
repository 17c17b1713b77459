namespace Store.Agent.Members;

/// <summary>The settings for connecting to a member.</summary>
/// <param name="Endpoint">The client URL of the agent's member.</param>
/// <param name="CAFile">The CA bundle, or <c>null</c> to use the system trust store.</param>
public sealed record MemberOptions(
    Uri Endpoint,
    string? CAFile,
    string? CertFile,
    string? KeyFile,
    string? User,
    string? PasswordFile
)
{
    /// <summary>The password, if it is not read from a file.</summary>
    public string? Password { get; init; }

    /// <summary>Whether to skip verification of the member's certificate.</summary>
    public bool InsecureSkipVerify { get; init; }
}
