using Store.Backup.Catalog;
using Store.Backup.Format;

namespace Store.Backup.Planning;

/// <summary>
/// Decides the agent's next step from what it has observed. It performs no I/O and reads no clock; the backup loop
/// performs the step and calls it again.
/// </summary>
sealed class AgentPlanner
{
    static readonly TimeSpan CleanupInterval = TimeSpan.FromSeconds(30);
    static readonly TimeSpan RequestPeriod = TimeSpan.FromMinutes(1);

    /// <summary>How long after its last sign another agent's full backup still counts as running.</summary>
    static readonly TimeSpan ClaimLifetime = TimeSpan.FromMinutes(1);

    /// <summary>The age by the wall clock at which a claim is a crash's leftover, even when it is first seen.</summary>
    static readonly TimeSpan MaxClaimAge = TimeSpan.FromMinutes(10);

    readonly BackupSchedule schedule;
    readonly AgentObservation seen;
    readonly CatalogContent content;

    /// <summary>The backups of the member's history.</summary>
    readonly CatalogContent history;

    /// <summary>The running full backup, if it belongs to that history.</summary>
    readonly Manifest? draft;

    /// <summary>The backup that the next incremental one continues.</summary>
    readonly Manifest? end;
    AgentMemory memory;

    AgentPlanner(BackupSchedule schedule, AgentObservation seen, CatalogContent content, AgentMemory memory)
    {
        (this.schedule, this.seen, this.content, this.memory) = (schedule, seen, content, memory);
        history = seen.Lineage.Current(content);
        draft = seen.Draft?.History == seen.Lineage.History ? seen.Draft : null;
        end = NextBackup.FindChainEnd(history.Backups, draft, seen.Member.IsStreamed);
    }

    bool UsesSlots => seen.Member.IsStreamed && memory.HasSlots is true;

    bool IsActive => memory.IsActive(seen.Rank);

    bool HasDirectRequest =>
        seen.Requests.Direct is { } request
        && NextBackup.NewestFull(history.Backups) is { } newest
        && !request.IsSatisfiedBy(newest);

    bool IsCleanupDue => IsActive && end is not null && !seen.IsCleanupRunning && seen.Uptime >= memory.NextCleanup;

    /// <summary>
    /// The probe is a write, so before the agent has backups it would mark the location as encrypted.
    /// </summary>
    bool IsProbeDue => seen.Member.IsStreamed && end is not null && memory.HasSlots is null;

    /// <summary>Returns the next step, and the memory with which to perform it.</summary>
    public static (AgentStep Step, AgentMemory Memory) Next(
        BackupSchedule schedule,
        AgentObservation seen,
        AgentMemory memory
    )
    {
        if (seen.Content is not { } content)
            return (new AgentStep.List(), memory);
        var planner = new AgentPlanner(schedule, seen, content, memory);
        var step = planner.Next();
        return (step, planner.memory with { IsFresh = false });
    }

    AgentStep Next()
    {
        var isOwnFull = end is { IsFull: true } && end.MemberId == BackupName.FormatId(seen.Member.MemberId);
        if (seen.Rank == 0 || !(memory.HasWritten(end) || isOwnFull))
            memory = memory with { HasTakenOver = false };
        var next = Decide(isFullAllowed: true);
        NoteWhatIsDue(next);
        if (next is NextBackup.Full full && !MayTake(full))
            next = full.StartsHistory ? new NextBackup.Nothing() : Decide(isFullAllowed: false);
        // Right after a listing, the backup comes first. It may need that listing, and a slow one is due again at once.
        return (memory.IsFresh && !IsCleanupDue && !IsProbeDue ? Take(next) : null)
            ?? Read()
            ?? Administer()
            ?? Take(next)
            ?? new AgentStep.Wait();
    }

    AgentStep? Read()
    {
        var interval = schedule.IncrementalInterval;
        // The client that requested a full backup waits for the agents to report it.
        var isAwaited = (seen.Now - seen.Requests.RequestedAt)?.Duration() < RequestPeriod;
        if (!memory.IsFresh && ListingSchedule.IsListingDue(memory, UsesSlots && !isAwaited, interval, seen.Uptime))
            return new AgentStep.List();
        return
            UsesSlots
            && end is not null
            && !memory.HasWritten(end)
            && NextBackup.HasChanged(seen.Member, end)
            && ListingSchedule.IsFollowingDue(memory, interval, seen.Uptime)
            ? new AgentStep.Follow(end)
            : null;
    }

    AgentStep? Administer()
    {
        if (seen.NotCompared is not null)
            return null;
        // The cleanup precedes all writes, so that it can make room in a location that is full.
        if (IsCleanupDue)
        {
            memory = memory with { NextCleanup = seen.Uptime + CleanupInterval };
            return new AgentStep.CleanUp();
        }
        if (seen.Requests.Releases.FirstOrDefault() is { } released)
            return new AgentStep.Release(released);
        if (IsProbeDue)
            return new AgentStep.Probe();
        return NextBackup.NewestFull(history.Backups) is { } newest
            ? seen
                .Requests.Holds.Where(hold =>
                    (IsActive || hold.Key == seen.Requests.DirectHold) && hold.Value.IsSatisfiedBy(newest)
                )
                .Select(hold => new AgentStep.Hold(hold.Key, newest))
                .FirstOrDefault()
            : null;
    }

    /// <summary>Returns the step towards a backup, or <c>null</c> if this agent has none to take.</summary>
    AgentStep? Take(NextBackup next) =>
        next switch
        {
            NextBackup.Full full => TakeFull(full),
            NextBackup.Incremental incremental when MayTake(incremental) => TakeIncremental(incremental),
            _ => null,
        };

    AgentStep TakeFull(NextBackup.Full full)
    {
        if (seen.NotCompared is { } failure)
            return new AgentStep.Fail(failure);
        // Another agent may have taken it already, or may be taking it.
        if (!memory.IsFresh)
            return new AgentStep.List();
        // A listing that overlaps with a merge can lack the merged backup and its sources, which looks like damage.
        if (full.StartsHistory && seen.Lineage.End is not null && !memory.WasDamaged)
        {
            memory = memory with { WasDamaged = true };
            return new AgentStep.Wait();
        }
        if (!HasDirectRequest)
            memory = memory with { HasTakenOver = seen.Rank > 0 };
        return new AgentStep.TakeFull(full);
    }

    AgentStep TakeIncremental(NextBackup.Incremental next)
    {
        if (seen.NotCompared is { } failure)
            return new AgentStep.Fail(failure);
        var slot = LogName.SlotAfter(next.After);
        // After damage, the backup continues one that is not the last, and its slot may be taken or no longer listed.
        var usesSlot =
            UsesSlots
            && content.Unusable.All(problem => problem.ManifestName != slot)
            && !history.All.Any(backup => !backup.IsFull && backup.Position > next.After.Position);
        // Only a slot shows whether another agent has written meanwhile, and only a listing what it has merged.
        if (!memory.IsFresh && !(usesSlot && memory.HasWritten(next.After)))
            return new AgentStep.List();
        memory = memory with { NextIncremental = seen.Uptime + schedule.IncrementalInterval };
        var sequence = history.Backups.Select(backup => backup.Sequence).DefaultIfEmpty().Max();
        return new AgentStep.TakeIncremental(next with { UsesSlot = usesSlot, Sequence = sequence });
    }

    bool MayTake(NextBackup.Incremental next) =>
        (seen.Uptime >= memory.NextIncremental || seen.Requests.State > next.After.Position)
        && (IsActive || AgentRanking.ShouldTakeBackup(seen.Rank, seen.Uptime - memory.Due?.Since, next));

    /// <summary>An agent that has taken over waits a little, because the one that it acts for may be back.</summary>
    bool MayTake(NextBackup.Full next) =>
        !(seen.Uptime - memory.Claim?.SeenAt < ClaimLifetime)
        && (
            HasDirectRequest
            || AgentRanking.ShouldTakeBackup(seen.Rank, seen.Uptime - memory.Due?.Since, next)
            || (IsActive && seen.Uptime - memory.FullDueSince >= AgentRanking.TakeoverDelay)
        );

    NextBackup Decide(bool isFullAllowed)
    {
        var hasFullFailed = seen.Uptime < memory.NextFull;
        // If no full backup succeeds, incremental backups continue from the last intact one.
        if (
            !hasFullFailed
            && ChainDamage.NewHistory(content, seen.Lineage, seen.Member, seen.LastVerification) is { } start
        )
            return seen.IsFullRunning ? new NextBackup.Nothing() : start;
        // The first agent does not wait for the interval to replace one that acts for it, which would always be
        // quicker.
        var isReturning =
            seen.Rank == 0 && end is { IsFull: false } && !memory.HasWritten(end) && seen.Member.Revision > end.To;
        return NextBackup.Decide(
            history.Backups,
            seen.Member,
            isReturning ? schedule with { IncrementalInterval = TimeSpan.Zero } : schedule,
            seen.Now,
            isFullInProgress: !isFullAllowed || seen.IsFullRunning || hasFullFailed,
            draft,
            seen.Requests.Holds.Values.Append(seen.Requests.Full)
                .Append(seen.Requests.Direct)
                .OfType<FullBackupRequest>(),
            seen.KeyId,
            isUrgent: seen.Lineage.HasUnrecordedClone || seen.Requests.State > end?.Position
        );
    }

    void NoteWhatIsDue(NextBackup next)
    {
        // The first full backup of a history takes long to appear, but the incremental backups on it show progress.
        var newest = seen.Lineage.Past(content).Backups.MaxBy(backup => (backup.Sequence, backup.Position))?.Id;
        var claim = content.Markers.Where(IsForeignClaim).Max(StringComparer.Ordinal);
        memory = memory with
        {
            Due =
                next is NextBackup.Nothing ? null
                : memory.Due is { } due && due.Newest == newest ? due
                : (newest, seen.Uptime),
            FullDueSince = next is NextBackup.Full ? memory.FullDueSince ?? seen.Uptime : null,
            WasDamaged = memory.WasDamaged && next is NextBackup.Full { StartsHistory: true },
            Claim =
                claim is null ? null
                : memory.Claim?.Name == claim ? memory.Claim
                : (claim, seen.Uptime),
        };
    }

    bool IsForeignClaim(string name) =>
        BackupName.ParseClaim(name) is var (time, member)
        && member != BackupName.FormatId(seen.Member.MemberId)
        && (seen.Now - time).Duration() < MaxClaimAge;
}
