using Store.Api.Backups;
using Store.History.Activity;
using Store.History.Health;
using Store.Protocol.History;
using Store.State.History;
using Store.State.Mvcc;
using PeriodKind = Store.Protocol.History.Period.Types.Kind;

namespace Store.History.Service;

/// <summary>
/// Serves one page of groups from before the member's history. It has either consecutive changes from the backups, or
/// the net effect of one gap, which is the difference between the states at its two ends.
/// </summary>
/// <param name="limit">The number of groups after which the page ends.</param>
sealed class BackupActivity(HistoryContext context, ActivityRequest request, int limit)
{
    /// <summary>Clients read the first page unasked, so it must not make the agent read weeks of backups.</summary>
    const long FirstPageMs = TimeSpan.MillisecondsPerDay;

    readonly BackupChangeCollector collector = new(request);
    readonly PointInTime? since = request.Since is { PointCase: not PointInTime.PointOneofCase.None } point
        ? context.Resolver.ToAbsolute(point)
        : null;

    /// <summary>The revision after which the caller's keyspace can have matching changes.</summary>
    long Start => Math.Max(Math.Max(Revision.Initial.Value, context.Reader.Scope.Created), since?.Revision ?? 0);

    public async Task SendAsync(Coverage coverage)
    {
        var oldest = context.Reader.Oldest.Revision;
        var until = request.UntilRevision > 0 ? Math.Min(request.UntilRevision, oldest) : oldest;
        if (until <= Start)
            await context.Responses.SendAsync(new ActivityResponse { Header = context.Header });
        else if (
            (
                coverage.Periods.LastOrDefault(period => period.Kind == PeriodKind.Gap && period.LastRevision == until)
                ?? await SendChangesAsync(until, isFirstPage: since is null && until == oldest)
            ) is
            { } gap
        )
            await SendNetEffectAsync(gap);
    }

    /// <summary>Sends the changes up to a revision. If a gap ends there, returns that gap instead.</summary>
    async Task<Period?> SendChangesAsync(long until, bool isFirstPage)
    {
        var oldest = context.Reader.Oldest;
        var query = new ChangesRequest
        {
            Key = request.Key,
            RangeEnd = request.RangeEnd,
            Since = since ?? new() { TimeMs = isFirstPage ? oldest.TimeMs - FirstPageMs : 0 },
            Before = new() { Revision = until + 1 },
            Limit = ActivityHandler.MaxChanges,
            AllowGaps = true,
        };
        var searched = new Period { Kind = PeriodKind.Backups, LastRevision = until };
        // The page has every change after this revision.
        var after = until;
        var isCut = false;
        await foreach (var response in context.ChangesFromBackupsAsync(query))
        {
            if (response.Gap is { } gap && gap.Last >= until)
                return new()
                {
                    Kind = PeriodKind.Gap,
                    FirstRevision = gap.First,
                    LastRevision = until,
                    Explanation = HistoryCoverage.NotBackedUp,
                };
            if (response.Changes.Any(change => change.Position is null || change.Position.Revision > after))
                throw AgentErrors.InvalidResponse;
            await context.ScanAsync(() => Collect(response.Changes));
            after = response.Changes.LastOrDefault()?.Position.Revision ?? after;
            if (response.More || response.Gap is not null || collector.IsFull)
            {
                (after, isCut) = (Math.Min(after, response.Gap?.Last ?? after), true);
                break;
            }
            if (response.Since is { } start)
                (after, searched.FromMs) = (Math.Min(after, start.Revision), start.TimeMs);
        }
        if (isFirstPage && !isCut && after == until)
            return await SendChangesAsync(until, isFirstPage: false);
        // If one revision exceeds the limits, a part of it is listed.
        var changes = await context.ScanAsync(() => collector.Drain(after: Math.Min(after, until - 1)));
        var page = await FillAsync(changes, overflow: after);
        var next = Math.Min(page.NextRevision, until - 1);
        if (next > after)
            searched.FromMs = 0;
        searched.FirstRevision = Math.Min(next + 1, until);
        await SendAsync(page, searched, isFirstPage || isCut || next > after ? next : 0);
        return null;
    }

    bool Collect(IEnumerable<Change> changes)
    {
        foreach (var change in changes)
            collector.Add(change, earliest: change.Position.Revision);
        return true;
    }

    async Task SendNetEffectAsync(Period gap)
    {
        var before = Math.Max(gap.FirstRevision - 1, context.Reader.Scope.Created);
        if (before >= gap.LastRevision)
            throw AgentErrors.InvalidResponse;
        await using var from = await context.ReadRangeAsync(new() { Revision = before }, request.Key, request.RangeEnd);
        await using var to = await context.ReadRangeAsync(
            new() { Revision = gap.LastRevision },
            request.Key,
            request.RangeEnd
        );
        var isTruncated = false;
        await foreach (var key in KeyMergeJoin.Join(from.Keys, to.Keys).Where(key => key.Differs))
        {
            if (collector.IsFull)
            {
                isTruncated = true;
                break;
            }
            var change = new Change
            {
                Kind =
                    key.Old is null ? ChangeKind.Created
                    : key.New is null ? ChangeKind.Deleted
                    : ChangeKind.Changed,
                Key = key.Key,
                Position = new() { Revision = gap.LastRevision },
                Before = key.Old,
                After = key.New,
            };
            collector.Add(change, earliest: before + 1);
        }
        var changes = await context.ScanAsync(() => collector.Drain(after: before));
        var page = await FillAsync(changes, overflow: isTruncated ? gap.LastRevision : before);
        if (gap.FromMs == 0)
            (gap.FromMs, gap.UntilMs) = (from.At.TimeMs, to.At.TimeMs);
        if (isTruncated)
            gap.Explanation += " Too many keys have changed to list them all; select a prefix or a namespace.";
        await SendAsync(page, gap, next: since?.TimeMs >= Math.Max(1, gap.FromMs) ? 0 : before);
    }

    ValueTask<ActivityPage<BackupChange>> FillAsync(List<BackupChange> changes, long overflow) =>
        context.ScanAsync(() =>
            new ActivityPage<BackupChange>(limit).Fill(changes, [.. changes.Select(change => change.TimeMs)], overflow)
        );

    Task SendAsync(ActivityPage<BackupChange> page, Period searched, long next)
    {
        var response = new ActivityResponse
        {
            Header = context.Header,
            Searched = searched,
            NextRevision = next > Start ? next : 0,
        };
        var summary = new BackupGroupSummary(context.Reader);
        return context.Responses.SendAsync(
            response,
            context.ScanMessagesAsync(page.Groups.Select(summary.Describe)),
            r => r.Groups
        );
    }
}
