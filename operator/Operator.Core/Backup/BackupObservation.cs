using Operator.Core.Model;

namespace Operator.Core.Backup;

/// <summary>What the backup agents report, and the state of the Secrets that the spec references.</summary>
public sealed record BackupObservation
{
    /// <summary>By member, where there is an agent that answered.</summary>
    public IReadOnlyDictionary<MemberName, AgentReport> Agents { get; init; } =
        new Dictionary<MemberName, AgentReport>();

    /// <summary>What is wrong with those that spec.backup names, as far as it is known.</summary>
    public IReadOnlyList<SecretError> SecretErrors { get; init; } = [];

    /// <summary>The Secret with the key that backups are encrypted with is gone, as far as it is known. Asked once the
    /// cluster has formed.</summary>
    public bool IsKeyMissing { get; init; }

    /// <summary>Which of podTemplate's imagePullSecrets is missing; null when none is known to be.</summary>
    public SecretError? PullSecretError { get; init; }
}

public static class BackupView
{
    extension(ClusterView view)
    {
        public BackupObservation Backup => view.Observed<BackupObservation>() ?? new();

        /// <summary>The latest verified recovery point, from the agents or else from status.</summary>
        public DateTime? RecoverableUntil =>
            view.Spec.Backup is null
                ? null
                : view.Backup.Agents.Authority()?.RecoverableTo?.UtcDateTime ?? view.Status.Backup?.RecoverableUntil;
    }
}
