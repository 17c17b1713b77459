using Store.History.Activity;
using Store.History.Health;
using Store.Protocol.History;
using Store.Rpc.Calls;
using Store.State.Auth;
using Store.State.Mvcc;
using PeriodKind = Store.Protocol.History.Period.Types.Kind;

namespace Store.History.Service;

/// <summary>
/// Summarizes a range for the console. Each request is one scan of the index in short steps, with a fixed memory
/// reservation. Nothing is recorded at write time, so a store whose console is closed pays nothing.
/// </summary>
public sealed class ActivityHandler(HistoryContextFactory contexts, BackupStatusCache backups)
{
    /// <summary>The number of changes from which one page of groups is built.</summary>
    public const int MaxChanges = 50_000;

    const int DefaultGroups = 50,
        MaxGroups = 200,
        ChangeBytes = 400,
        TimesPerStep = 500,
        MaxPartDepth = 3;

    /// <summary>The share of the bytes above which a directory says little without its parts.</summary>
    const double DominantShare = 0.9;

    public async Task TimelineAsync(TimelineRequest request, RpcCall call)
    {
        using var context = await contexts.OpenAsync(call, (request.Key, request.RangeEnd), isYaml: false);
        var start = StartOf(context, request.Since);
        // A change without a time belongs to no interval.
        var dated = new ResolvedRevision(start) { Revision = Math.Max(start.Revision, context.Reader.LastUndated) };
        var counter = new TimelineCounter(context.Reader, dated, request);
        await context.ScanAllAsync(counter.AddBucket);
        var scanner = new KeyScanner(context.Reader, request.Key, request.RangeEnd, dated.Revision);
        await context.ScanAllAsync(() => scanner.Step(counter.Count));
        (counter.Response.Header, counter.Response.RequiredRole) = (context.Header, RequiredRole(context, start));
        counter.Response.Coverage = await CoverageAsync(context);
        await context.Responses.SendAsync(counter.Response);
    }

    public async Task ActivityAsync(ActivityRequest request, RpcCall call)
    {
        // Objects are decoded one at a time, as they are for YAML.
        using var context = await contexts.OpenAsync(
            call,
            (request.Key, request.RangeEnd),
            isYaml: true,
            request.FromBackups
                ? BackupChangeCollector.MemoryBytes + contexts.PageBytesOf(request.RangeEnd)
                : (MaxChanges + OwnerLinks.MaxObjects) * ChangeBytes
        );
        var start = StartOf(context, request.Since);
        var coverage = await CoverageAsync(context);
        if (request.FromBackups)
        {
            await new BackupActivity(context, request, LimitOf(request)).SendAsync(coverage);
            return;
        }
        var page = await ReadPageAsync(context, request, start.Revision);
        var response = new ActivityResponse
        {
            Header = context.Header,
            NextRevision = page.NextRevision > start.Revision ? page.NextRevision : 0,
            RequiredRole = RequiredRole(context, start),
            Coverage =
                request.Since is not null && context.Resolver.TryResolve(request.Since, out _)
                    ? Within(coverage, start)
                    : coverage,
        };
        var summary = new GroupSummary(
            context.Reader,
            KeyScanner.SpanOf(request.Key, request.RangeEnd),
            new(context.Reader, KeyScanner.SpanOf(request.Key, request.RangeEnd), start.Revision)
        );
        var groups = page
            .Groups.ToAsyncEnumerable()
            .Select(
                (PendingGroup<FoundChange> group, CancellationToken _) =>
                    context.ScanAsync(() => summary.Describe(group))
            );
        await context.Responses.SendAsync(response, groups, r => r.Groups);
    }

    public async Task UsageAsync(UsageRequest request, RpcCall call)
    {
        var range = (request.Key, request.RangeEnd);
        using var context = await contexts.OpenAsync(call, range, isYaml: false, UsageCounter.MemoryBytes);
        var response = await CountUsageAsync(context, request, depth: 0);
        response.Header = context.Header;
        await context.Responses.SendAsync(response);
    }

    static async Task<UsageResponse> CountUsageAsync(HistoryContext context, UsageRequest request, int depth)
    {
        var counter = new UsageCounter(request);
        var scanner = new KeyScanner(context.Reader, request.Key, request.RangeEnd, after: 0) { SkipsDeleted = true };
        await context.ScanAllAsync(() => scanner.Step(counter.Count));
        var response = counter.Result();
        foreach (var entry in response.Entries)
            entry.Depth = depth;
        if (!request.WithParts || depth == MaxPartDepth || DominantOf(response, request) is not { } inner)
            return response;
        var parts = await CountUsageAsync(
            context,
            new(request) { Key = inner.From, RangeEnd = inner.RangeEnd },
            depth + 1
        );
        foreach (
            var (index, part) in parts
                .Entries.Where(part => part.Prefix.Span is [.., (byte)'/'] && part.Prefix != inner.From)
                .Index()
        )
            response.Entries.Insert(1 + index, part);
        return response;
    }

    /// <summary>Returns the directory with most of the bytes, if all of it is in the authorized range.</summary>
    static KeySpan? DominantOf(UsageResponse usage, UsageRequest request)
    {
        if (
            usage.Entries is not [{ Prefix.Span: [.., (byte)'/'] } largest, ..]
            || largest.Bytes <= DominantShare * usage.Total.Bytes
        )
            return null;
        var (outer, inner) = (KeyScanner.SpanOf(request.Key, request.RangeEnd), KeySpan.OfPrefix(largest.Prefix));
        var endsInside = outer.To is null || inner.RangeEnd.Span.SequenceCompareTo(outer.To.Span) <= 0;
        return inner.From != request.Key && outer.Contains(inner.From.Span) && endsInside ? inner : null;
    }

    async Task<Coverage> CoverageAsync(HistoryContext context)
    {
        var reader = context.Reader;
        var known = new HistoryCoverage(
            reader.Scope,
            reader.Oldest,
            reader.LastUndated,
            context.Replication,
            reader.Clock.WallMs
        )
        {
            MayReadCompacted = context.MayReadCompacted,
        };
        return (
            known.IsComplete ? known : known with { Backups = await backups.ReadAsync(context.Call.Aborted) }
        ).Describe();
    }

    /// <summary>Returns the periods that concern a list that starts within the member's history.</summary>
    static Coverage Within(Coverage coverage, ResolvedRevision start) =>
        new()
        {
            Periods =
            {
                coverage.Periods.Where(period =>
                    period.Kind is PeriodKind.History or PeriodKind.Lag
                    || period.LastRevision > start.Revision
                    || (period.Kind == PeriodKind.EarlierSet && period.UntilMs > start.TimeMs)
                ),
            },
        };

    static int LimitOf(ActivityRequest request) =>
        request.Limit <= 0 ? DefaultGroups : (int)Math.Min(request.Limit, MaxGroups);

    static async Task<ActivityPage<FoundChange>> ReadPageAsync(
        HistoryContext context,
        ActivityRequest request,
        long after
    )
    {
        var collector = new ChangeCollector(context.Reader, request, after, MaxChanges);
        var scanner = new KeyScanner(context.Reader, request.Key, request.RangeEnd, after)
        {
            SkipsHeartbeats = !request.WithHeartbeats,
        };
        await context.ScanAllAsync(() => scanner.Step(collector.Collect));
        var changes = await context.ScanAsync(collector.Drain);
        // In ascending order, all revisions of one second share a lookup.
        var times = new long[changes.Count];
        var done = 0;
        await context.ScanAllAsync(() =>
        {
            for (var end = Math.Min(times.Length, done + TimesPerStep); done < end; done++)
                times[done] = context.Reader.TimeOf(changes[done].Revision);
            return done < times.Length;
        });
        var links = new OwnerLinks(context.Reader, changes, times);
        await context.ScanAllAsync(links.Step);
        changes = await context.ScanAsync(links.Apply);
        return await context.ScanAsync(() =>
            new ActivityPage<FoundChange>(LimitOf(request)).Fill(changes, times, collector.Overflow)
        );
    }

    /// <summary>
    /// Resolves the start of a period. A time keeps its value even if the last write was much earlier.
    /// </summary>
    static ResolvedRevision StartOf(HistoryContext context, PointInTime? since)
    {
        var oldest = context.Reader.Oldest;
        if (since is null || !context.Resolver.TryResolve(since, out var start) || start.Revision < oldest.Revision)
            return oldest;
        start.TimeMs = Math.Max(oldest.TimeMs, Math.Max(start.TimeMs, context.Resolver.ToAbsolute(since).TimeMs));
        return start;
    }

    static string RequiredRole(HistoryContext context, ResolvedRevision start) =>
        context.Reader.Scope is var scope && scope.Floor < scope.Horizon && start.Revision <= scope.Horizon
            ? AuthView.History
            : "";
}
