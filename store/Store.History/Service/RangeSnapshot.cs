using Google.Protobuf;
using Store.Api.Backups;
using Store.Protocol.Backup;
using Store.Protocol.History;
using Store.Protocol.Mvccpb;
using Store.State.Mvcc;

namespace Store.History.Service;

/// <summary>The keys of a range at one revision, in key order. They can be enumerated only once.</summary>
/// <param name="Source">The agent's response stream, if the keys are read from backups.</param>
public sealed record RangeSnapshot(
    ResolvedRevision At,
    IAsyncEnumerable<KeyValue> Keys,
    IAsyncDisposable? Source = null
) : IAsyncDisposable
{
    public static async Task<RangeSnapshot> FromBackupsAsync(
        AgentSession agent,
        PointInTime at,
        ByteString key,
        ByteString rangeEnd
    )
    {
        var query = new ContentRequest
        {
            Key = key,
            RangeEnd = rangeEnd,
            At = at,
        };
        var responses = agent.QueryAsync(new() { Content = query }).GetAsyncEnumerator();
        if (await responses.MoveNextAsync() && responses.Current.Content?.At is { } resolved)
            return new(resolved, ValidateAsync(responses, new(key.Memory, rangeEnd.Memory)), responses);
        await responses.DisposeAsync();
        throw AgentErrors.Failed("the backup agent's response does not specify the revision that it read");
    }

    public ValueTask DisposeAsync() => Source?.DisposeAsync() ?? default;

    /// <summary>
    /// Checks that the backup agent returns only keys in the requested range. A restore writes these keys with the
    /// caller's permissions, so a compromised agent could otherwise modify keys that it has no permission to write.
    /// </summary>
    static async IAsyncEnumerable<KeyValue> ValidateAsync(IAsyncEnumerator<AgentResponse> responses, RangeOrder range)
    {
        do
        {
            foreach (var keyValue in responses.Current.Content?.Kvs ?? throw AgentErrors.InvalidResponse)
                yield return range.Accepts(keyValue.Key.Memory) ? keyValue : throw AgentErrors.InvalidResponse;
        } while (await responses.MoveNextAsync());
    }
}
