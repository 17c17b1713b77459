using Store.History.Activity;
using Store.Protocol.History;
using Store.Rpc.Calls;
using Store.State.Auth;

namespace Store.History.Service;

/// <summary>
/// Summarizes a range for the console. Each request is one scan of the index in short steps, with a fixed memory
/// reservation. Nothing is recorded at write time, so a store whose console is closed pays nothing.
/// </summary>
public sealed class ActivityHandler(HistoryContextFactory contexts)
{
    /// <summary>The number of changes from which one page of groups is built.</summary>
    public const int MaxChanges = 50_000;

    const int DefaultGroups = 50,
        MaxGroups = 200,
        ChangeBytes = 400,
        TimesPerStep = 500;

    public async Task TimelineAsync(TimelineRequest request, RpcCall call)
    {
        using var context = await contexts.OpenAsync(call, (request.Key, request.RangeEnd), isYaml: false);
        var start = StartOf(context, request.Since);
        var counter = new TimelineCounter(context.Reader, start, request);
        await context.ScanAllAsync(counter.AddBucket);
        var scanner = new KeyScanner(context.Reader, request.Key, request.RangeEnd, start.Revision);
        await context.ScanAllAsync(() => scanner.Step(counter.Count));
        (counter.Response.Header, counter.Response.RequiredRole) = (context.Header, RequiredRole(context, start));
        await context.Responses.SendAsync(counter.Response);
    }

    public async Task ActivityAsync(ActivityRequest request, RpcCall call)
    {
        // Objects are decoded one at a time, as they are for YAML.
        using var context = await contexts.OpenAsync(
            call,
            (request.Key, request.RangeEnd),
            isYaml: true,
            (MaxChanges + OwnerLinks.MaxObjects) * ChangeBytes
        );
        var start = StartOf(context, request.Since);
        var page = await ReadPageAsync(context, request, start.Revision);
        var response = new ActivityResponse
        {
            Header = context.Header,
            NextRevision = page.NextRevision > start.Revision ? page.NextRevision : 0,
            RequiredRole = RequiredRole(context, start),
        };
        var summary = new GroupSummary(
            context.Reader,
            new(context.Reader, KeyScanner.SpanOf(request.Key, request.RangeEnd), start.Revision)
        );
        var groups = page
            .Groups.ToAsyncEnumerable()
            .Select((PendingGroup group, CancellationToken _) => context.ScanAsync(() => summary.Describe(group)));
        await context.Responses.SendAsync(response, groups, r => r.Groups);
    }

    public async Task UsageAsync(UsageRequest request, RpcCall call)
    {
        var range = (request.Key, request.RangeEnd);
        using var context = await contexts.OpenAsync(call, range, isYaml: false, UsageCounter.MemoryBytes);
        var counter = new UsageCounter(request);
        var scanner = new KeyScanner(context.Reader, request.Key, request.RangeEnd, after: 0) { SkipsDeleted = true };
        await context.ScanAllAsync(() => scanner.Step(counter.Count));
        var response = counter.Result();
        response.Header = context.Header;
        await context.Responses.SendAsync(response);
    }

    static async Task<ActivityPage> ReadPageAsync(HistoryContext context, ActivityRequest request, long after)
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
        var limit = request.Limit <= 0 ? DefaultGroups : (int)Math.Min(request.Limit, MaxGroups);
        return await context.ScanAsync(() => new ActivityPage(limit).Fill(changes, times, collector.Overflow));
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
