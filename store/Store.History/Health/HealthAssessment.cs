using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Store.Protocol.Replication;
using Store.Telemetry.Logging;
using Severity = Store.Protocol.History.Assessment.Types.Severity;
using Topic = Store.Protocol.History.HealthProblem.Types.Topic;

namespace Store.History.Health;

/// <summary>Decides whether a cluster is healthy, and names the cause and the remedy of each problem.</summary>
static class HealthAssessment
{
    const double NearQuota = 0.8;
    const long MaxBackupLagMs = 5 * TimeSpan.MillisecondsPerMinute,
        CertificateWarningMs = 14 * TimeSpan.MillisecondsPerDay;

    /// <summary>How long a gap or a new timeline is reported. Nothing can repair them.</summary>
    const long RecentCopyMs = TimeSpan.MillisecondsPerDay;

    const string DisarmCommand = "etcdctl alarm disarm";

    public static Assessment Of(HealthFacts facts)
    {
        var lag = StandbyLag.Of(facts.Replication, facts.NowMs);
        HealthProblem[] problems =
        [
            .. OfMembers(facts),
            .. OfLag(lag),
            .. OfHistory(facts),
            .. OfStorage(facts),
            .. facts.Certificates.SelectMany(certificate => OfCertificate(certificate, facts.NowMs)),
            .. OfBackups(facts, lag),
        ];
        var severity = problems.Length == 0 ? Severity.Healthy : problems.Max(problem => problem.Severity);
        return new()
        {
            Severity = severity,
            Title = severity switch
            {
                Severity.Healthy => "Healthy",
                Severity.Warning => $"Available, with {Count(problems.Length, "warning")}",
                _ => "Action required",
            },
            Problems = { problems.OrderByDescending(problem => problem.Severity) },
        };
    }

    static IEnumerable<HealthProblem> OfMembers(HealthFacts facts)
    {
        if (facts.Status.Leader == 0)
            yield return Critical(
                Topic.Members,
                "The cluster has no leader",
                "Writes fail until a majority of the members is running and connected. Start the members that are down."
            );
        foreach (var member in facts.Members.Where(member => facts.UnreachableMembers.Contains(member.Id.Value)))
            yield return Warning(
                Topic.Members,
                $"Member {NameOf(facts, member.Id.Value)} is unreachable",
                $"Check that it is running, and that this member can connect to {string.Join(", ", member.PeerUrls)}."
            );
        if (facts.Status.IsRecovering || facts.Status.IsRebuilding)
            yield return Warning(
                Topic.Members,
                "This member is resyncing from the other members",
                "It recovers automatically. Keep the other members running until it has finished."
            );
        if (facts.Replication.Role is ClusterRole.Fenced or ClusterRole.Waiting)
            yield return new(
                Critical(
                    Topic.Members,
                    "This cluster serves no keys",
                    facts.Replication.Role == ClusterRole.Fenced
                        ? "It is fenced, because another site has taken over or its data has diverged."
                        : "It is waiting for contact with the other sites."
                )
            )
            {
                SeeStandbyStatus = true,
            };
    }

    static IEnumerable<HealthProblem> OfLag(StandbyLag? lag)
    {
        if (lag is not null)
            yield return new()
            {
                Severity = lag.IsBlocked ? Severity.Critical : Severity.Warning,
                Topic = Topic.Lag,
                Title = lag.Title,
                FromMs = lag.SinceMs,
                Advice = lag.Cause,
                SeeStandbyStatus = true,
            };
    }

    static IEnumerable<HealthProblem> OfHistory(HealthFacts facts)
    {
        var latest = facts.Replication.Epochs.LastOrDefault(epoch =>
            epoch.Cause is EpochCause.Gap or EpochCause.NewTimeline
        );
        if (latest is null || facts.NowMs - latest.PromotedTimeMs > RecentCopyMs)
            yield break;
        var period = HistoryCoverage.PeriodOf(latest);
        var title = latest.Cause == EpochCause.Gap ? "The history has a gap" : "The history is interrupted";
        yield return new(Warning(Topic.History, title, period.Explanation))
        {
            FromMs = period.FromMs,
            UntilMs = period.UntilMs,
        };
    }

    static IEnumerable<HealthProblem> OfStorage(HealthFacts facts)
    {
        var status = facts.Status;
        if (status.Alarms.Any(alarm => alarm.Alarm == AlarmType.Nospace))
            yield return Critical(
                Topic.Storage,
                "Storage is full, so writes are rejected",
                "Delete keys and compact the history, or raise the quota. Then clear the alarm:",
                DisarmCommand
            );
        else if (status.DbSizeQuota > 0 && status.DbSizeInUse > NearQuota * status.DbSizeQuota)
            yield return Warning(
                Topic.Storage,
                $"{ByteSize.FormatBinary(status.DbSizeInUse)} of the"
                    + $" {ByteSize.FormatBinary(status.DbSizeQuota)} quota is in use",
                "Writes are rejected at the limit. Find the largest prefixes on the Usage page, or raise the quota."
            );
        foreach (var alarm in status.Alarms.Where(alarm => alarm.Alarm == AlarmType.Corrupt))
            yield return Critical(
                Topic.Storage,
                $"The data of member {NameOf(facts, alarm.MemberID)} is inconsistent",
                "Replace the member, and then clear the alarm:",
                DisarmCommand
            );
        if (status.IsMemoryFull)
            yield return Critical(
                Topic.Storage,
                "Memory is full, so new keys are rejected",
                "Delete keys, or give the members more memory."
            );
    }

    static IEnumerable<HealthProblem> OfCertificate(CertificateExpiry certificate, long nowMs)
    {
        const string advice = "Renew it; no restart is needed. With kubeadm, run this on each control plane node:";
        var command = $"kubeadm certs renew etcd-{(certificate.Name == "peer" ? "peer" : "server")}";
        var leftMs = certificate.ExpiresMs - nowMs;
        var days = leftMs / TimeSpan.MillisecondsPerDay + 1;
        if (leftMs <= 0)
            yield return Critical(
                Topic.Certificates,
                $"The {certificate.Name} certificate has expired",
                advice,
                command
            );
        else if (leftMs < CertificateWarningMs)
            yield return Warning(
                Topic.Certificates,
                $"The {certificate.Name} certificate expires within {Count(days, "day")}",
                advice,
                command
            );
    }

    static IEnumerable<HealthProblem> OfBackups(HealthFacts facts, StandbyLag? lag)
    {
        if (facts.Backups is { HasAgent: false })
            yield return Warning(
                Topic.Backups,
                "This member reports no backups",
                "Start a backup agent, unless one runs on another member. Without backups, losing the disks loses the"
                    + " data."
            );
        else if (facts.Backups is { Status: null })
            yield return Warning(Topic.Backups, "The backup agent has not reported its status", CauseOf(null));
        if (facts.Backups?.Status is not { } backups)
            yield break;
        // The backups of a standby end where its data ends, which has been reported with its cause.
        var expectedMs = lag is { SinceMs: > 0 } ? lag.SinceMs : facts.NowMs;
        if (backups.RecoverableToMs == 0)
            yield return Warning(Topic.Backups, "No backup has completed yet", CauseOf(backups.LastFailure?.Problem));
        else if (expectedMs - backups.RecoverableToMs > MaxBackupLagMs)
            yield return new(Warning(Topic.Backups, "No backup has completed", CauseOf(backups.LastFailure?.Problem)))
            {
                FromMs = backups.RecoverableToMs,
            };
        if (backups.LastVerification is { Failed: true } verification)
            yield return Warning(Topic.Backups, "The last restore verification failed", CauseOf(verification.Problem));
        if (backups.Unusable.Count > 0 && facts.ShowsAgentMessages)
            yield return Warning(
                Topic.Backups,
                $"{Count(backups.Unusable.Count, "backup")} cannot be used",
                CauseOf(backups.Unusable[0])
            );

        string CauseOf(string? message) =>
            facts.ShowsAgentMessages && message is { Length: > 0 }
                ? $"The backup agent reports: {message.TrimEnd('.')}."
                : "Check the backup agent's log.";
    }

    static string NameOf(HealthFacts facts, ulong id) =>
        facts.Members.FirstOrDefault(member => member.Id.Value == id) is { Name: { Length: > 0 } name }
            ? name
            : $"{id:x}";

    static string Count(long number, string noun) => $"{number} {noun}{(number == 1 ? "" : "s")}";

    static HealthProblem Warning(Topic topic, string title, string advice, string command = "") =>
        new()
        {
            Severity = Severity.Warning,
            Topic = topic,
            Title = title,
            Advice = advice,
            Command = command,
        };

    static HealthProblem Critical(Topic topic, string title, string advice, string command = "") =>
        new(Warning(topic, title, advice, command)) { Severity = Severity.Critical };
}
