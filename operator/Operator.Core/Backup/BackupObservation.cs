using Operator.Core.Model;

namespace Operator.Core.Backup;

/// <summary>The reports of the backup agents, and the state of the Secrets that the spec references.</summary>
public sealed record BackupObservation : Observation.OfBackup
{
    /// <summary>The reports of the agents that responded, by member.</summary>
    public IReadOnlyDictionary<MemberName, AgentReport> Agents { get; init; } =
        new Dictionary<MemberName, AgentReport>();

    /// <summary>The known errors in the Secrets that spec.backup references.</summary>
    public IReadOnlyList<SecretError> SecretErrors { get; init; } = [];

    /// <summary>
    /// Whether the Secret with the backup encryption key is known to be missing. It is checked only after the cluster
    /// has bootstrapped.
    /// </summary>
    public bool IsKeyMissing { get; init; }

    /// <summary>
    /// The error for a missing Secret in the imagePullSecrets of podTemplate, or <c>null</c> if none is known to be
    /// missing.
    /// </summary>
    public SecretError? PullSecretError { get; init; }
}

public static class BackupView
{
    extension(ClusterView view)
    {
        public BackupObservation Backup =>
            view.Observations.Backup switch
            {
                BackupObservation observed => observed,
                null => new(),
            };

        /// <summary>
        /// The latest verified recovery point, as reported by the agents. The value in the status is used as a
        /// fallback.
        /// </summary>
        public DateTime? RecoverableUntil =>
            view.Spec.Backup is null
                ? null
                : view.Backup.Agents.TrustedReport()?.RecoverableTo?.UtcDateTime
                    ?? view.Status.Backup?.RecoverableUntil;
    }
}
