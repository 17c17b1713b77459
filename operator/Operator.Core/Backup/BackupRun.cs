using System.Globalization;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Backup;

/// <summary>What comes next for a StoreBackup. Pure; the shell writes the status, and then asks.</summary>
/// <remarks>
/// 1. most agents have looked at the location, and see the same full backup as the newest, or none: status says
/// Running, and which it is;
/// 2. an agent is asked for a newer one, again and again: it takes one and no more, whoever asks how often;
/// 3. a newer one is there, and status says which.
/// A crash between any two of these goes on at the next. A backup that was under way already when it was asked for
/// counts: what it lacks is in the deltas after it.
/// </remarks>
/// <param name="Ask">The member whose agent is to be asked now; null for nobody.</param>
public sealed record BackupRun(StoreBackupStatus Status, MemberName? Ask = null)
{
    /// <param name="cluster">Null when there is none of that name.</param>
    /// <param name="agents">Those that answered.</param>
    /// <param name="refused">What was said against the last request; null when it was taken.</param>
    public static BackupRun Decide(
        StoreBackup backup,
        StoreCluster? cluster,
        IReadOnlyDictionary<MemberName, AgentReport> agents,
        DateTime now,
        string? refused = null
    )
    {
        var status = backup.Status ?? new StoreBackupStatus();
        if (status.Ended)
            return new BackupRun(status);
        // Another one under its name would be restored in place of the one that is meant.
        if (status.Phase is null && Labels.IsRestoredByVelero(backup.Metadata))
            return new BackupRun(
                Fail(
                    status,
                    "Velero brought this back without its status, which said what it was of. The backup itself is"
                        + " where it was: restore it by time or revision",
                    now
                )
            );

        if (status.Phase != StoreBackupStatus.Running || status.StartedAt is not { } started)
            return new BackupRun(Start(backup, status.StartedAt, cluster, agents, now));
        if (Overtaken(status, cluster) is { } overtaken)
            return new BackupRun(Fail(status, overtaken, now));
        if (Seen(agents, cluster) is { LastFull: { } full } newest && IsNewer(full, status.After, started))
            return new BackupRun(Succeed(status, newest, full, now));
        if (now - started >= TimeSpan.FromSeconds(backup.Spec.TimeoutSeconds))
            return new BackupRun(
                Fail(
                    status,
                    $"it was not there after {backup.Spec.TimeoutSeconds} s: {Wait(cluster, agents, refused)}",
                    now
                )
            );
        return new BackupRun(status with { Message = Wait(cluster, agents, refused) }, Asked(agents));
    }

    /// <summary>Why no backup of a StoreCluster can be taken until somebody changes something; null when it
    /// can.</summary>
    /// <param name="cluster">Null when there is none of that name.</param>
    public static string? NothingToBackUp(string name, StoreCluster? cluster) =>
        cluster is null ? $"there is no StoreCluster {name} in this namespace"
        : cluster.Spec.Backup is null ? $"StoreCluster {name} has no spec.backup, which says where backups go"
        : null;

    /// <param name="asked">Since when it has been waited for. The object may be older: that of a safety backup is the
    /// StoreRestore.</param>
    static StoreBackupStatus Start(
        StoreBackup backup,
        DateTime? asked,
        StoreCluster? cluster,
        IReadOnlyDictionary<MemberName, AgentReport> agents,
        DateTime now
    )
    {
        StoreBackupStatus Pending(string why) => Await(why, backup.Spec.TimeoutSeconds, asked ?? now, now);
        if (NothingToBackUp(backup.Spec.Cluster, cluster) is { } nothing)
            return Pending(nothing);
        // Following an etcd may take days, and a suspended cluster comes back when somebody wants it.
        if (cluster!.Status?.ClusterId is not { } id)
            return Idle($"StoreCluster {backup.Spec.Cluster} has not formed yet");
        if (cluster.Spec.Suspend)
            return Idle($"StoreCluster {backup.Spec.Cluster} is suspended");
        if (agents.Count == 0)
            return Pending($"no backup agent of StoreCluster {backup.Spec.Cluster} answers");
        // Without knowing what is there already, an old one would be taken for it.
        if (Seen(agents, cluster) is not { } seen)
            return Pending($"most agents have to see the same backups first{Failure(cluster, agents)}");
        return new StoreBackupStatus
        {
            Phase = StoreBackupStatus.Running,
            Message = "an agent is asked for it",
            Cluster = backup.Spec.Cluster,
            ClusterId = id,
            Source = BackupSource.Of(cluster.Spec.Backup!),
            After = seen.LastFull?.Id,
            StartedAt = now,
        };
    }

    /// <summary>No time runs meanwhile.</summary>
    static StoreBackupStatus Idle(string why) => new() { Phase = StoreBackupStatus.Pending, Message = why };

    /// <summary>Until its time is over: a schedule takes no other one meanwhile.</summary>
    static StoreBackupStatus Await(string why, int timeoutSeconds, DateTime asked, DateTime now)
    {
        var waiting = new StoreBackupStatus
        {
            Phase = StoreBackupStatus.Pending,
            Message = why,
            StartedAt = asked,
        };
        return now - asked >= TimeSpan.FromSeconds(timeoutSeconds)
            ? Fail(waiting, $"it could not begin within {timeoutSeconds} s: {why}", now)
            : waiting;
    }

    /// <summary>
    /// Ids begin with the second that they are of. When the newest one is deleted, the one before it is no new one. Nor
    /// is a newer one awaited in vain where a clock was ahead, and the newest one is of a time still to come.
    /// </summary>
    static bool IsNewer(AgentBackup full, string? after, DateTime started)
    {
        static string Second(string id) => id.Split('-')[0];
        var began = started.ToString("yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture);
        return after is null
            || (
                full.Id != after
                && string.CompareOrdinal(Second(full.Id), new[] { Second(after), began }.Min(StringComparer.Ordinal))
                    >= 0
            );
    }

    /// <summary>Why a newer full backup would be of another cluster, or somewhere else than status says; null when it
    /// would not.</summary>
    static string? Overtaken(StoreBackupStatus status, StoreCluster? cluster)
    {
        if (cluster?.Status?.ClusterId is { } id && id != status.ClusterId)
            return $"StoreCluster {status.Cluster} was made anew while it was being taken; make another StoreBackup";
        return cluster?.Spec.Backup is { } backup && status.Source is { } source && BackupSource.Of(backup) != source
            ? $"spec.backup of StoreCluster {status.Cluster} was changed while it was being taken, and backups"
                + " go elsewhere or are encrypted otherwise now; make another StoreBackup"
            : null;
    }

    static StoreBackupStatus Fail(StoreBackupStatus status, string why, DateTime now) =>
        status with
        {
            Phase = StoreBackupStatus.Failed,
            Message = why,
            CompletedAt = now,
        };

    static StoreBackupStatus Succeed(StoreBackupStatus status, AgentReport newest, AgentBackup full, DateTime now) =>
        status with
        {
            Phase = StoreBackupStatus.Succeeded,
            Message = null,
            CompletedAt = now,
            // Who restores it by name is not to meet the backups of a copy, which has the same id.
            BackupSetId = newest.Incarnation ?? status.ClusterId,
            Location = newest.Location,
            Id = full.Id,
            Revision = full.Revision,
            Time = full.Time.UtcDateTime,
            Bytes = full.Bytes,
            StoredBytes = full.StoredBytes,
        };

    /// <summary>Who tells of the newest full backup that most agents see, or that there is none; null while most see
    /// nothing in common, or have yet to look. Each lists the location by itself, so what one of them claims to have
    /// taken is not believed: an old state would be given up for a backup that does not exist.</summary>
    static AgentReport? Seen(IReadOnlyDictionary<MemberName, AgentReport> agents, StoreCluster? cluster)
    {
        var members = Math.Max(agents.Count, cluster is null ? 0 : cluster.Status?.Voters ?? cluster.Spec.Replicas);
        return agents
            .ByNumber()
            .Select(pair => pair.Value)
            .Where(agent => agent.HasLooked)
            .GroupBy(agent => (agent.Folder, agent.LastFull))
            .FirstOrDefault(same => 2 * same.Count() > members)
            ?.First();
    }

    /// <summary>Whose turn it is; where nobody's is known to be, the first.</summary>
    static MemberName? Asked(IReadOnlyDictionary<MemberName, AgentReport> agents) =>
        agents
            .ByNumber()
            .OrderByDescending(pair => pair.Value.Turn)
            .Select(pair => (MemberName?)pair.Key)
            .FirstOrDefault();

    static string Wait(StoreCluster? cluster, IReadOnlyDictionary<MemberName, AgentReport> agents, string? refused) =>
        agents.Count == 0 ? "no backup agent answers"
        : refused is not null ? $"it could not be asked for: {refused}"
        : $"it is being taken{Failure(cluster, agents)}";

    static string Failure(StoreCluster? cluster, IReadOnlyDictionary<MemberName, AgentReport> agents) =>
        agents.LastFailure() is { } failure
            ? "; the last failure was:"
                + $" {(cluster?.Spec.Backup is { } backup ? AgentContainer.Words(backup, failure) : failure.Message)}"
            : "";
}
