using System.Globalization;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Backup;

/// <summary>
/// Decides the next step for a StoreBackup. The decision has no side effects. The controller writes the resulting
/// status and then sends the backup request.
/// </summary>
/// <remarks>
/// 1. The operator waits until a majority of agents have scanned the backup target. They must agree on which full
///    backup is the latest, or agree that none exists. The status then changes to Running and records that backup.
/// 2. Every reconcile requests a newer full backup from an agent. The request is idempotent, so the agent takes only
///    one backup.
/// 3. A newer full backup appears with its hold, and the status records it. With spec.verify, the requests continue
///    until an agent reports a restore verification of that backup. <see cref="HoldRun"/> takes over from there.
/// After a crash, the next reconcile resumes from the recorded status. A full backup that was already running at the
/// time of the request also satisfies the request, because subsequent incremental backups cover any later writes.
/// </remarks>
/// <param name="RequestFrom">
/// The member whose agent should receive the request now, or <c>null</c> if no request is needed.
/// </param>
public sealed record BackupRun(StoreBackupStatus Status, MemberName? RequestFrom = null)
{
    /// <summary>How long the report of a standby agent can lag behind the active agent's, with a margin.</summary>
    static readonly TimeSpan MaxStandbyLag = TimeSpan.FromSeconds(90);

    /// <summary>Computes the new status and the request to send.</summary>
    /// <param name="cluster">The referenced StoreCluster, or <c>null</c> if it does not exist.</param>
    /// <param name="agents">The reports of the agents that responded.</param>
    /// <param name="requestError">The error from the last request, or <c>null</c> if it was accepted.</param>
    public static BackupRun Decide(
        StoreBackup backup,
        StoreCluster? cluster,
        IReadOnlyDictionary<MemberName, AgentReport> agents,
        DateTime now,
        string? requestError = null
    )
    {
        var status = backup.Status ?? new StoreBackupStatus();
        if (status.IsFinished)
            return new BackupRun(status);
        // Do not take a new backup for a StoreBackup that Velero restored. Restores would then use the new backup
        // instead of the original backup.
        if (status.Phase is null && Labels.IsRestoredByVelero(backup.Metadata))
            return new BackupRun(
                Fail(
                    status,
                    "Velero restored this StoreBackup without its status, so it no longer refers to a backup. The"
                        + " backup still exists in the backup target; restore it by time or revision",
                    now
                )
            );

        if (status.Phase != StoreBackupStatus.Running || status.StartedAt is not { } started)
            return new BackupRun(Start(backup, status.StartedAt, cluster, agents, now));
        if (SourceChanged(status, cluster) is { } change)
            return new BackupRun(Fail(status, change, now));
        if (
            Candidate(status.Hold, agents, cluster) is var (newest, full)
            && IsNewer(full, status.PreviousFullBackup, started)
        )
        {
            status = Record(status, newest, full);
            var verification = VerificationOf(full, agents);
            if (backup.Spec.Verify != true || verification is { Problem: null })
                return new BackupRun(Succeed(status, agents, cluster, now));
            if (verification is not null)
                return new BackupRun(Fail(status, $"restore verification failed: {verification.Problem}", now));
        }
        var progress = ProgressMessage(status, cluster, agents, requestError);
        if (now - started >= TimeSpan.FromSeconds(backup.Spec.TimeoutSeconds))
            return new BackupRun(
                Fail(status, $"the backup did not complete within {backup.Spec.TimeoutSeconds} s: {progress}", now)
            );
        return new BackupRun(status with { Message = progress }, SelectAgent(agents));
    }

    /// <summary>
    /// Returns the reason why a StoreCluster cannot be backed up until the user acts, or <c>null</c> if nothing
    /// prevents a backup.
    /// </summary>
    /// <param name="cluster">The referenced StoreCluster, or <c>null</c> if it does not exist.</param>
    public static string? NothingToBackUp(string name, StoreCluster? cluster) =>
        cluster is null ? $"StoreCluster {name} does not exist in this namespace"
        : cluster.Spec.Backup is null ? $"StoreCluster {name} has no backup target; set spec.backup"
        : null;

    /// <summary>Starts the backup if its preconditions are met, and otherwise returns a pending status.</summary>
    /// <param name="waitingSince">
    /// The time at which the backup started waiting. For a safety backup, this can be later than the creation time of
    /// the object, because the backup is one phase of a StoreRestore.
    /// </param>
    static StoreBackupStatus Start(
        StoreBackup backup,
        DateTime? waitingSince,
        StoreCluster? cluster,
        IReadOnlyDictionary<MemberName, AgentReport> agents,
        DateTime now
    )
    {
        StoreBackupStatus Pending(string message) =>
            PendingWithTimeout(message, backup.Spec.TimeoutSeconds, waitingSince ?? now, now);
        if (NothingToBackUp(backup.Spec.Cluster, cluster) is { } blocker)
            return Pending(blocker);
        // These cases do not time out: a bootstrap may wait for the user, and a cluster may stay suspended
        // indefinitely.
        if (cluster!.Status?.ClusterId is not { } id)
            return PendingWithoutTimeout($"StoreCluster {backup.Spec.Cluster} has not bootstrapped yet");
        if (cluster.Spec.Suspend)
            return PendingWithoutTimeout($"StoreCluster {backup.Spec.Cluster} is suspended");
        if (agents.Count == 0)
            return Pending($"no backup agent of StoreCluster {backup.Spec.Cluster} is responding");
        // The existing backups must be known first. Otherwise an old backup could be mistaken for the new one.
        if (MajorityReport(agents, cluster) is not { } seen)
            return Pending(
                $"waiting for a majority of agents to report the same backups{LastFailureSuffix(cluster, agents)}"
            );
        // A backup that the standby agents have not seen yet predates the request. The wait is bounded, because the
        // active agent may be compromised.
        if (
            agents.Values.Any(agent => agent is { Active: true, HasScanned: true } && agent.LastFull != seen.LastFull)
            && now - (waitingSince ?? now) < MaxStandbyLag
        )
            return PendingWithTimeout(
                "waiting for the standby agents to report the latest backup",
                int.MaxValue,
                waitingSince ?? now,
                now
            );
        return new StoreBackupStatus
        {
            Phase = StoreBackupStatus.Running,
            Hold = backup.Spec.Keep == false ? null : HoldRun.NameOf(backup.Metadata),
            Message = "requesting a full backup from an agent",
            Cluster = backup.Spec.Cluster,
            ClusterId = id,
            Source = BackupSource.Of(cluster.Spec.Backup!),
            PreviousFullBackup = seen.LastFull?.Id,
            StartedAt = now,
        };
    }

    /// <summary>Returns a pending status that does not count toward the timeout.</summary>
    static StoreBackupStatus PendingWithoutTimeout(string message) =>
        new() { Phase = StoreBackupStatus.Pending, Message = message };

    /// <summary>
    /// Returns a pending status, or a failed status once the timeout has expired. The timeout is needed because a
    /// schedule does not start a new backup while an earlier backup is pending.
    /// </summary>
    static StoreBackupStatus PendingWithTimeout(string message, int timeoutSeconds, DateTime waitingSince, DateTime now)
    {
        var waiting = new StoreBackupStatus
        {
            Phase = StoreBackupStatus.Pending,
            Message = message,
            StartedAt = waitingSince,
        };
        return now - waitingSince >= TimeSpan.FromSeconds(timeoutSeconds)
            ? Fail(waiting, $"the backup could not start within {timeoutSeconds} s: {message}", now)
            : waiting;
    }

    /// <summary>
    /// Returns whether the given full backup is new enough to satisfy the request. The check compares the timestamps at
    /// the start of the backup IDs, so an old backup is not mistaken for the new backup if the latest backup is
    /// deleted. If the previous backup has a future timestamp because of clock skew, the start time of the request is
    /// used instead.
    /// </summary>
    static bool IsNewer(AgentBackup full, string? after, DateTime started)
    {
        static string TimestampPart(string id) => id.Split('-')[0];
        var startedText = started.ToString("yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture);
        return after is null
            || (
                full.Id != after
                && string.CompareOrdinal(
                    TimestampPart(full.Id),
                    new[] { TimestampPart(after), startedText }.Min(StringComparer.Ordinal)
                ) >= 0
            );
    }

    /// <summary>
    /// Returns an error if the cluster ID or the backup settings no longer match what the status recorded. Returns
    /// <c>null</c> if they are unchanged.
    /// </summary>
    static string? SourceChanged(StoreBackupStatus status, StoreCluster? cluster)
    {
        if (cluster?.Status?.ClusterId is { } id && id != status.ClusterId)
            return $"StoreCluster {status.Cluster} was recreated while the backup was in progress; create a new"
                + $" StoreBackup";
        return cluster?.Spec.Backup is { } backup && status.Source is { } source && BackupSource.Of(backup) != source
            ? $"the backup target or encryption key of StoreCluster {status.Cluster} changed while the backup was in"
                + $" progress; create a new StoreBackup"
            : null;
    }

    internal static StoreBackupStatus Fail(StoreBackupStatus status, string message, DateTime now) =>
        status with
        {
            Phase = StoreBackupStatus.Failed,
            Message = message,
            CompletedAt = now,
        };

    static StoreBackupStatus Succeed(
        StoreBackupStatus status,
        IReadOnlyDictionary<MemberName, AgentReport> agents,
        StoreCluster? cluster,
        DateTime now
    )
    {
        var isKept = agents.AgreedOn(cluster, agent => agent.HeldBy(status.Hold))?.HeldBy(status.Hold) is not null;
        return status with
        {
            Phase = StoreBackupStatus.Succeeded,
            Retention = isKept ? StoreBackupStatus.Kept : StoreBackupStatus.Policy,
            Message =
                isKept || status.Hold is null
                    ? null
                    : "the backup is not kept, because agents of version 0.1.0 do not support holds; it expires with"
                        + " spec.backup.retention",
            Hold = agents.Values.Any(agent => agent.Holds is not null) ? status.Hold : null,
            CompletedAt = now,
        };
    }

    /// <summary>Returns the restore verification of a full backup. A failure takes precedence over a success.</summary>
    static AgentVerification? VerificationOf(AgentBackup full, IReadOnlyDictionary<MemberName, AgentReport> agents) =>
        agents
            .ByNumber()
            .Select(pair => pair.Value.LastVerification)
            .Where(result => result?.FullBackup == full.Id)
            .MinBy(result => result!.Problem is null);

    static StoreBackupStatus Record(StoreBackupStatus status, AgentReport newest, AgentBackup full) =>
        status with
        {
            // The incarnation keeps a restore of this StoreBackup from using the backups of a clone with the same
            // cluster ID.
            BackupSetId = newest.BackupSetId ?? status.ClusterId,
            Location = newest.Location,
            Id = full.Id,
            Revision = full.Revision,
            Time = full.Time.UtcDateTime,
            Bytes = full.Bytes,
            StoredBytes = full.StoredBytes,
        };

    /// <summary>
    /// Returns a report that names the latest full backup, if there is any, according to a majority of agents. Returns
    /// <c>null</c> if there is no majority yet. Each agent lists the backup target independently. A single agent is not
    /// trusted, because a restore could otherwise discard the current state in favor of a backup that does not exist.
    /// </summary>
    static AgentReport? MajorityReport(IReadOnlyDictionary<MemberName, AgentReport> agents, StoreCluster? cluster) =>
        agents.AgreedOn(cluster, agent => (agent.Directory, agent.LastFull));

    /// <summary>
    /// Returns the backup that may satisfy the request according to a majority of agents, and one of their reports.
    /// This is the held backup if the agents support holds, and otherwise the latest.
    /// </summary>
    static (AgentReport Report, AgentBackup Full)? Candidate(
        string? hold,
        IReadOnlyDictionary<MemberName, AgentReport> agents,
        StoreCluster? cluster
    )
    {
        AgentBackup? Of(AgentReport agent) => hold is null || agent.Holds is null ? agent.LastFull : agent.HeldBy(hold);
        return agents.AgreedOn(cluster, agent => (agent.Directory, Of(agent))) is { } agreed && Of(agreed) is { } full
            ? (agreed, full)
            : null;
    }

    /// <summary>
    /// Returns the member with the active agent, or the first member if no agent is known to be active.
    /// </summary>
    static MemberName? SelectAgent(IReadOnlyDictionary<MemberName, AgentReport> agents) =>
        agents
            .ByNumber()
            .OrderByDescending(pair => pair.Value.Active)
            .Select(pair => (MemberName?)pair.Key)
            .FirstOrDefault();

    static string ProgressMessage(
        StoreBackupStatus status,
        StoreCluster? cluster,
        IReadOnlyDictionary<MemberName, AgentReport> agents,
        string? requestError
    ) =>
        agents.Count == 0 ? "no backup agent is responding"
        : requestError is not null ? $"the backup request failed: {requestError}"
        : $"the {(status.Id is null ? "backup" : "restore verification")} is in progress"
            // Agents keep reporting a failure after it has ended, such as their rejection by a new cluster.
            + (agents.LastFailure()?.At.UtcDateTime < status.StartedAt ? "" : LastFailureSuffix(cluster, agents));

    internal static string LastFailureSuffix(
        StoreCluster? cluster,
        IReadOnlyDictionary<MemberName, AgentReport> agents
    ) =>
        agents.LastFailure() is not { } failure ? ""
        : cluster?.Spec.Backup is { } backup ? $"; last failure: {AgentContainer.DescribeFailure(backup, failure)}"
        : $"; last failure: {failure.Message}";
}
