namespace Store.Backup.Verification;

/// <summary>The result of a restore verification.</summary>
/// <param name="Problem">The error message, or <c>null</c> if the verification succeeded.</param>
/// <param name="WithoutPrivateKey">
/// Whether the backups use public-key encryption and were verified with cached data keys. Such a verification does not
/// prove that the private key is still available.
/// </param>
public sealed record VerificationResult(
    DateTimeOffset At,
    TimeSpan Duration,
    long Revision,
    bool HashCompared,
    string? Problem,
    bool WithoutPrivateKey = false
)
{
    /// <summary>The ID of the latest full backup when the verification started.</summary>
    public string? FullBackup { get; init; }
}
