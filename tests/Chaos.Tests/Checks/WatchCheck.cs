using Store.Protocol.Mvccpb;
using Testing.Model;

namespace Chaos.Tests;

/// <summary>
/// Checks that each watch response contains exactly the model's events since the previous one. A progress notification
/// is a response that must have skipped no event. A revision is never split between responses.
/// </summary>
sealed class WatchCheck(IReadOnlyList<Replay> replays, CompactionCheck compactions)
{
    /// <summary>Returns the revision after which a client resumes.</summary>
    public static long PositionAfter(WatchResponse response) =>
        response.Events is [.., var last] ? last.Kv.ModRevision : response.Header.Revision;

    public static string? FindDifference(IReadOnlyList<Event> expected, IReadOnlyList<Event> received)
    {
        var equal = expected.Zip(received).TakeWhile(pair => pair.First.Equals(pair.Second)).Count();
        return equal == Math.Max(expected.Count, received.Count)
            ? null
            : $"A watcher received {MessageText.Of(received.ElementAtOrDefault(equal))}"
                + $" instead of {MessageText.Of(expected.ElementAtOrDefault(equal))}.";
    }

    public Violation? Check(WatchRecord watch)
    {
        var position = watch.Request.StartRevision - 1;
        foreach (var (previous, call) in watch.Responses.Zip(watch.Responses.Skip(1)))
        {
            if (position < 0)
                position = previous.Revision;
            var response = (WatchResponse)call.Response!;
            if (response.Canceled)
                break;
            if (FindProblem(watch.Request, position, call) is { } problem)
                return new(Guarantee.Watches, call.End, problem, previous, call);
            position = PositionAfter(response);
        }
        return null;
    }

    string? FindProblem(WatchCreateRequest request, long position, Call call)
    {
        var response = (WatchResponse)call.Response!;
        var next = PositionAfter(response);
        if (next < position)
            return $"A watch went back from revision {position} to {next}.";
        var replay = replays.FirstOrDefault(each =>
            each.Covers(call.Keyspace, position) && each.Covers(call.Keyspace, next)
        );
        if (replay is null)
            return null;
        var expected = replay
            .Model.EventsBetween(position, next, request.PrevKv)
            .Where(change => ModelStore.InRange(change.Kv.Key.ToStringUtf8(), request.Key, request.RangeEnd))
            .ToList();
        foreach (var (modeled, received) in expected.Zip(response.Events))
            if (received.PrevKv is null && compactions.MayHaveRemoved(call, received.Kv.ModRevision - 1))
                modeled.PrevKv = null;
        return FindDifference(expected, response.Events);
    }
}
