using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Backup;

/// <summary>status.backup from what the agents say. It is what was seen, not what holds now: that is the condition's to
/// judge.</summary>
static class BackupReport
{
    /// <summary>Null without spec.backup.</summary>
    public static BackupStatus? Build(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (view.Spec.Backup is not { } backup)
            return null;
        var before = view.Status.Backup;
        if (view.Backup.Agents.Authority() is not { } known)
            return before;
        var (drill, witness) = (Drill(view), view.Backup.Agents.Witness()!);
        var until = view.IsAhead(known.RecoverableTo?.UtcDateTime) ? null : known.RecoverableTo;
        var fresh = new BackupStatus
        {
            Location = known.Location,
            PublicKey = witness.PublicKey,
            RecoverableFrom = Seconds(known.RecoverableFrom),
            Older = Older(known),
            RecoverableUntil = Seconds(until),
            RecoverableRevision = until is null ? null : known.RecoverableRevision,
            Fulls = witness.Fulls,
            LastFull =
                witness.LastFull is { } full && !view.IsAhead(full.Time.UtcDateTime)
                    ? new FullBackupStatus
                    {
                        Id = full.Id,
                        Revision = full.Revision,
                        Time = Seconds(full.Time)!.Value,
                        Bytes = full.Bytes,
                        StoredBytes = full.StoredBytes,
                    }
                    : null,
            LastDrill = drill,
            LastPassedDrill =
                drill is { Passed: true } ? drill.Time
                : view.IsAhead(before?.LastPassedDrill) ? null
                : before?.LastPassedDrill,
        };
        return IsNews(before, fresh, backup) ? fresh : before;
    }

    /// <summary>An agent forgets its drill when it restarts; status does not.</summary>
    public static DrillStatus? Drill(ClusterView view)
    {
        var before = view.Status.Backup?.LastDrill;
        // It would hide all that come after it.
        if (view.IsAhead(before?.Time))
            before = null;
        return Drills(view).MaxBy(drill => drill.Time) is { } last && !(last.Time <= before?.Time) ? last : before;
    }

    /// <summary>The last one of each agent that tells of any.</summary>
    public static IEnumerable<DrillStatus> Drills(ClusterView view) =>
        view
            .Backup.Agents.ByNumber()
            .Select(pair => pair.Value.LastDrill)
            .OfType<AgentDrill>()
            .Where(drill => !view.IsAhead(drill.At.UtcDateTime))
            .Select(drill => new DrillStatus
            {
                Time = Seconds(drill.At)!.Value,
                Passed = drill.Problem is null,
                Revision = drill.Revision,
                Seconds = (long)drill.Took.TotalSeconds,
                Message = drill.Problem
                    ?? (
                        drill.WithoutPrivateKey
                            ? "it was restored without the private key, which only its owner can try"
                            : null
                    ),
            });

    /// <summary>The recoverable moment moves all the time, also where nothing is written: by itself it is news only
    /// when it has moved far, or back.</summary>
    static bool IsNews(BackupStatus? before, BackupStatus fresh, BackupSpec backup)
    {
        if (
            before is null
            || !(before.Older ?? []).SequenceEqual(fresh.Older ?? [])
            || before with
            {
                Older = fresh.Older,
                RecoverableUntil = fresh.RecoverableUntil,
                RecoverableRevision = fresh.RecoverableRevision,
            } != fresh
        )
            return true;
        if (before.RecoverableUntil is not { } told || fresh.RecoverableUntil is not { } until)
            return before.RecoverableUntil != fresh.RecoverableUntil;
        return until < told || until - told >= TimeSpan.FromSeconds(backup.RecoveryPointSeconds) / 2;
    }

    static List<OlderMomentsStatus>? Older(AgentReport known) =>
        known.Older is { Count: > 0 } older
            ?
            [
                .. older.Select(moments => new OlderMomentsStatus
                {
                    From = Seconds(moments.From)!.Value,
                    Until = moments.Until > moments.From ? Seconds(moments.Until) : null,
                }),
            ]
            : null;

    static DateTime? Seconds(DateTimeOffset? time) =>
        time is { UtcTicks: var ticks }
            ? new DateTime(ticks - ticks % TimeSpan.TicksPerSecond, DateTimeKind.Utc)
            : null;
}
