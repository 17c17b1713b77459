using Google.Protobuf;
using Store.Protocol.Backup;
using Store.Protocol.History;
using Store.Protocol.Mvccpb;
using Store.State;

namespace Store.Server;

/// <summary>What a range held at a moment, in the order of keys; read while it is enumerated, once.</summary>
sealed class RangeSnapshot : IAsyncDisposable
{
    readonly IAsyncEnumerator<AgentResponse>? answer;

    /// <summary>Out of this member's own history.</summary>
    public RangeSnapshot(ResolvedRevision at, IAsyncEnumerable<KeyValue> keys) => (At, Keys) = (at, keys);

    RangeSnapshot(ContentResponse first, IAsyncEnumerator<AgentResponse> answer, RangeOrder asked)
    {
        this.answer = answer;
        (At, Keys) = (first.At, ReadAsync(first, answer, asked));
    }

    public ResolvedRevision At { get; }

    public IAsyncEnumerable<KeyValue> Keys { get; }

    /// <summary>Out of backups.</summary>
    public static async Task<RangeSnapshot> AskAsync(
        AgentPool.Asker agent,
        PointInTime moment,
        ByteString key,
        ByteString rangeEnd,
        CancellationToken cancellationToken
    )
    {
        var question = new ContentRequest
        {
            Key = key,
            RangeEnd = rangeEnd,
            At = moment,
        };
        var answer = agent
            .AskAsync(new() { Content = question }, cancellationToken)
            .GetAsyncEnumerator(cancellationToken);
        try
        {
            if (await answer.MoveNextAsync() && answer.Current.Content is { At: not null } first)
                return new(first, answer, new(key.Memory, rangeEnd.Memory));
            throw AgentPool.Unanswered("the backup agent did not say what it has read");
        }
        catch
        {
            await answer.DisposeAsync();
            throw;
        }
    }

    public ValueTask DisposeAsync() => answer?.DisposeAsync() ?? default;

    /// <summary>What is read here may be written, with the rights of who has asked. The agent has none of
    /// them.</summary>
    static async IAsyncEnumerable<KeyValue> ReadAsync(
        ContentResponse first,
        IAsyncEnumerator<AgentResponse> answer,
        RangeOrder asked
    )
    {
        for (var piece = first; ; piece = answer.Current.Content)
        {
            foreach (var keyValue in piece?.Kvs ?? throw AgentPool.SomethingElse)
                yield return asked.Accepts(keyValue.Key.Memory) ? keyValue : throw AgentPool.SomethingElse;
            if (!await answer.MoveNextAsync())
                yield break;
        }
    }
}
