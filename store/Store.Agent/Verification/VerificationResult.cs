namespace Store.Agent.Verification;

/// <summary>The result of a restore verification.</summary>
/// <param name="Problem">Null when it succeeded.</param>
/// <param name="WithoutPrivateKey">The backups are encrypted for a public key, and the agent still knew what with.
/// Whether somebody has the private key, it cannot tell.</param>
public sealed record VerificationResult(
    DateTimeOffset At,
    TimeSpan Took,
    long Revision,
    bool HashCompared,
    string? Problem,
    bool WithoutPrivateKey = false
);
