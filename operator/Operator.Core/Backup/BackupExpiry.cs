using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Backup;

/// <summary>Keeps status.retention of a successful backup in line with what most agents report.</summary>
static class BackupExpiry
{
    /// <summary>Agents round the start of a window up to a second, and a status rounds a backup's time down.</summary>
    static readonly TimeSpan Rounding = TimeSpan.FromSeconds(2);

    /// <summary>Returns the updated status. It is unchanged if the agents do not know or do not agree.</summary>
    public static StoreBackupStatus Observe(
        StoreBackupStatus status,
        StoreCluster? cluster,
        IReadOnlyDictionary<MemberName, AgentReport> agents
    )
    {
        if (status.Phase != StoreBackupStatus.Succeeded || cluster?.Status?.ClusterId is null)
            return status;
        var second = agents.OfSecondLocation().AgreedOn(cluster, agent => agent.HeldBy(status.Hold));
        if (second?.HeldBy(status.Hold) is { } held)
            status = status with { Second = BackupReport.StatusOf(held) };
        string? Claim(AgentReport agent) => RetentionOf(status, cluster, agent);
        return
            agents.AgreedOn(cluster, Claim) is { } agreed
            && Claim(agreed) is { } retention
            && retention != status.Retention
            ? status with
            {
                Retention = retention,
                Message = Describe(retention),
            }
            : status;
    }

    /// <summary>Returns whether an agent reports on the backup set that contains the backup.</summary>
    public static bool ReportsOn(AgentReport agent, StoreBackupStatus status, StoreCluster cluster) =>
        agent.Location == status.Location && (agent.BackupSetId ?? cluster.Status?.ClusterId) == status.BackupSetId;

    static string? RetentionOf(StoreBackupStatus status, StoreCluster cluster, AgentReport agent)
    {
        // Nothing expires at a location that the cluster no longer uses.
        if (agent.Location != status.Location)
            return null;
        if (!ReportsOn(agent, status, cluster))
            return
                status
                    is { Retention: StoreBackupStatus.Expired }
                        or { Retention: StoreBackupStatus.Kept, Hold: not null }
                ? null
                : StoreBackupStatus.Unknown;
        if (agent.HeldBy(status.Hold) is not null)
            return StoreBackupStatus.Kept;
        if (agent.RecoverableFrom is not { } from || status.Time is not { } time)
            return null;
        var older = agent.Older ?? [];
        if (
            time + Rounding >= from.UtcDateTime
            || older.Any(window =>
                time + Rounding >= window.From.UtcDateTime && time - Rounding <= window.Until.UtcDateTime
            )
        )
            return StoreBackupStatus.Policy;
        // A list of the maximum length may omit the oldest windows.
        return older.Count == RecoveryWindow.MaxCount && time < older[0].From.UtcDateTime
            ? StoreBackupStatus.Unknown
            : StoreBackupStatus.Expired;
    }

    static string? Describe(string retention) =>
        retention switch
        {
            StoreBackupStatus.Policy => "the backup is not kept; it expires with spec.backup.retention",
            StoreBackupStatus.Expired => "the backup has expired or was lost, and can no longer be restored",
            StoreBackupStatus.Unknown =>
                "the backup is not kept, and may have expired; 'kubectl storecluster backup-sets' lists what remains",
            _ => null,
        };
}
