using System.Buffers;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Store.Kubernetes.Objects;
using Store.Kubernetes.Undo;
using Store.Protocol.History;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Rpc.Wire;
using Store.State.History;

namespace Store.History.Service;

/// <summary>Sends the results of a history stream in messages of bounded size.</summary>
public sealed class HistoryResponseWriter(RpcCall call, SendTimeout timeout, ValueDisplay display)
{
    /// <summary>
    /// The maximum size of a message in bytes. A message can exceed this size only if it contains a single item.
    /// </summary>
    const int MessageBytes = 256 << 10;

    public Task SendAsync(IMessage response) => SendAsync(response, call.Aborted);

    public Task SendAsync(IMessage response, CancellationToken cancellationToken)
    {
        var changes = (response as ChangesResponse)?.Changes ?? (response as DifferenceResponse)?.Changes;
        if (display != ValueDisplay.Stored && changes is not null)
            foreach (var change in changes)
                change.UndoObstacle = Edits.ObstacleTo(change);
        return timeout.SendAsync(call.Stream!.WriteAsync(DisplayValues.Convert(response, display), cancellationToken));
    }

    /// <summary>Sends items in as many messages as needed.</summary>
    /// <param name="response">The first message, with its other fields already set.</param>
    /// <param name="complete">Sets the fields of the last message after all items have been read.</param>
    public async Task SendAsync<TResponse, TItem>(
        TResponse response,
        IAsyncEnumerable<TItem> items,
        Func<TResponse, RepeatedField<TItem>> itemsOf,
        Action<TResponse>? complete = null
    )
        where TResponse : IMessage, new()
        where TItem : IMessage
    {
        var bytes = 0;
        await foreach (var item in items)
        {
            var size = item.CalculateSize();
            if (bytes > 0 && bytes + size > MessageBytes)
            {
                await SendAsync(response);
                response = new();
                bytes = 0;
            }
            itemsOf(response).Add(item);
            bytes += size;
        }
        complete?.Invoke(response);
        await SendAsync(response);
    }

    /// <summary>
    /// Sends a diff without decoding its rows, because a diff can have millions of rows. The rows are decoded only if
    /// they must be converted to YAML or translated to a tenant's keyspace.
    /// </summary>
    public async Task SendAsync(DifferenceResponse response, IAsyncEnumerable<List<EncodedChange>> batches)
    {
        var encoded = new ArrayBufferWriter<byte>(MessageBytes);
        var totals = new DifferenceTotals();
        await foreach (var changes in batches)
        foreach (var change in changes)
        {
            if (encoded.WrittenCount > 0 && encoded.WrittenCount + change.FieldBytes > MessageBytes)
            {
                await SendEncodedAsync(response, encoded);
                response = new();
            }
            change.WriteTo(encoded);
            Count(totals, change.Kind);
        }
        response.Totals = totals;
        await SendEncodedAsync(response, encoded);
    }

    public static long Count(DifferenceTotals totals, ChangeKind kind) =>
        kind switch
        {
            ChangeKind.Created => totals.Created++,
            ChangeKind.Deleted => totals.Deleted++,
            _ => totals.Changed++,
        };

    /// <summary>
    /// Appends the encoded changes to the response's other fields. This is valid because protobuf allows fields in any
    /// order.
    /// </summary>
    async Task SendEncodedAsync(DifferenceResponse response, ArrayBufferWriter<byte> changes)
    {
        if (display != ValueDisplay.Stored || !call.Keyspace.IsIdentity)
        {
            response.MergeFrom(changes.WrittenSpan);
            await SendAsync(response);
        }
        else
        {
            var body = call.Http.Response.BodyWriter;
            GrpcFrame.WritePrefix(body, response.CalculateSize() + changes.WrittenCount);
            response.WriteTo(body);
            body.Write(changes.WrittenSpan);
            if (!await timeout.FlushAsync(body, call.Aborted))
                throw new IOException("the client has disconnected");
        }
        changes.ResetWrittenCount();
    }
}
