using System.Buffers;
using System.IO.Pipelines;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.State.Engine;
using Store.State.Views;

namespace Store.Api.Kv;

/// <summary>
/// The response to a transaction or deletion, whose rows are read while it is sent. It owns the pinned view and the
/// page writer.
/// </summary>
sealed class StreamedMessage : EncodedResponse
{
    // The field numbers and wire types in DeleteRangeResponse, TxnResponse and ResponseOp.
    const byte PreviousTag = 3 << 3 | 2,
        OperationTag = 3 << 3 | 2;
    const byte RangeTag = 1 << 3 | 2,
        PutTag = 2 << 3 | 2,
        DeleteTag = 3 << 3 | 2,
        TxnTag = 4 << 3 | 2;

    readonly IReadOnlyDictionary<IMessage, RangeRows> rows;
    readonly PinnedView view;
    readonly RangePageWriter pages;
    readonly List<Piece> pieces;

    /// <param name="response">The response in the client's form, without the rows.</param>
    /// <param name="rows">The rows to insert into the response or its nested messages.</param>
    public StreamedMessage(
        IMessage response,
        IReadOnlyDictionary<IMessage, RangeRows> rows,
        PinnedView view,
        RangePageWriter pages
    )
    {
        this.rows = rows;
        this.view = view;
        this.pages = pages;
        pieces = PiecesOf(response);
    }

    public override long SizeBytes => SizeOf(pieces);

    public override void Dispose()
    {
        view.Dispose();
        pages.Dispose();
    }

    public override async ValueTask WriteAsync(PipeWriter writer, SendTimeout timeout)
    {
        foreach (var piece in pieces)
        {
            writer.Write(piece.Bytes);
            if (piece.Rows is not null && !await pages.WriteAsync(piece.Rows, writer, timeout, piece.RowTag))
                return;
        }
    }

    static long SizeOf(List<Piece> pieces) =>
        pieces.Sum(piece => piece.Bytes.Length + (piece.Rows?.KeyValueBytes ?? 0));

    static List<Piece> Field(byte tag, List<Piece> content)
    {
        var size = (ulong)SizeOf(content);
        var start = new byte[1 + Varint.Size(size)];
        start[0] = tag;
        Varint.Write(start.AsSpan(1), size);
        return [new(start), .. content];
    }

    List<Piece> PiecesOf(IMessage message) =>
        (message, rows.GetValueOrDefault(message)) switch
        {
            (RangeResponse range, { } found) =>
            [
                new(new RangeResponse { Header = range.Header }.ToByteArray(), found, RangeEncoder.RowTag),
                new(new RangeResponse { More = range.More, Count = range.Count }.ToByteArray()),
            ],
            (DeleteRangeResponse, { } previous) => [new(message.ToByteArray(), previous, PreviousTag)],
            (TxnResponse txn, _) =>
            [
                new(new TxnResponse { Header = txn.Header, Succeeded = txn.Succeeded }.ToByteArray()),
                .. txn.Responses.SelectMany(operation => Field(OperationTag, PiecesOf(operation))),
            ],
            (ResponseOp { ResponseRange: { } range }, _) => Field(RangeTag, PiecesOf(range)),
            (ResponseOp { ResponsePut: { } put }, _) => Field(PutTag, PiecesOf(put)),
            (ResponseOp { ResponseDeleteRange: { } delete }, _) => Field(DeleteTag, PiecesOf(delete)),
            (ResponseOp { ResponseTxn: { } nested }, _) => Field(TxnTag, PiecesOf(nested)),
            _ => [new(message.ToByteArray())],
        };

    /// <summary>Encoded bytes, and the rows that follow them.</summary>
    readonly record struct Piece(byte[] Bytes, RangeRows? Rows = null, byte RowTag = 0);
}
