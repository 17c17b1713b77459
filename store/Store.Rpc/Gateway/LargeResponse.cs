using System.Buffers;
using System.IO.Pipelines;
using System.Text.Json;
using Google.Protobuf.Reflection;
using Store.Rpc.FlowControl;
using Store.Rpc.Json;
using Store.State;
using static Google.Protobuf.WireFormat;

namespace Store.Rpc.Gateway;

/// <summary>
/// A response too large to be held, from protobuf to JSON while it comes: its repeated messages, the rows of a range,
/// one by one; all its other fields, which are few and small, are collected until the next row or the end.
/// </summary>
/// <param name="bytes">Of the message.</param>
sealed class LargeResponse(MessageDescriptor type, long bytes, PipeWriter output, SendTimeout sendTimeout) : IDisposable
{
    const int FlushBytes = 64 * 1024;

    readonly Utf8JsonWriter json = new(output, MessageWriter.Options);
    readonly ArrayBufferWriter<byte> collected = new();
    FieldDescriptor? open;
    long left = bytes;
    long flushed;

    public bool IsComplete => left == 0;

    public void Begin() => json.WriteStartObject();

    /// <summary>Takes the fields that are there in full, and gives them back to the client as it reads.</summary>
    public async ValueTask<ReadOnlySequence<byte>> TakeAsync(
        ReadOnlySequence<byte> buffer,
        CancellationToken cancellationToken
    )
    {
        while (!IsComplete && TryReadField(buffer, out var field))
        {
            Write(field);
            left -= field.Whole.Length;
            buffer = buffer.Slice(field.Whole.Length);
            if (json.BytesCommitted + json.BytesPending - flushed < FlushBytes)
                continue;
            json.Flush();
            flushed = json.BytesCommitted;
            await sendTimeout.FlushAsync(output, cancellationToken);
        }

        return buffer;
    }

    public async ValueTask EndAsync(CancellationToken cancellationToken)
    {
        Close();
        WriteCollected();
        json.WriteEndObject();
        json.Flush();
        await sendTimeout.FlushAsync(output, cancellationToken);
    }

    public void Dispose() => json.Dispose();

    void Write(in Field field)
    {
        if (type.FindFieldByNumber(field.Number) is not { IsRepeated: true, FieldType: FieldType.Message } repeated)
        {
            foreach (var piece in field.Whole)
                collected.Write(piece.Span);
            return;
        }

        if (open != repeated)
        {
            Close();
            WriteCollected();
            json.WriteStartArray(repeated.Name);
            open = repeated;
        }

        MessageWriter.Write(json, repeated.MessageType.Parser.ParseFrom(field.Content));
    }

    void Close()
    {
        if (open is not null)
            json.WriteEndArray();
        open = null;
    }

    void WriteCollected()
    {
        MessageWriter.WriteFields(json, type.Parser.ParseFrom(collected.WrittenSpan));
        collected.ResetWrittenCount();
    }

    /// <param name="Whole">With its tag.</param>
    /// <param name="Content">Of a field with a length.</param>
    readonly record struct Field(int Number, ReadOnlySequence<byte> Whole, ReadOnlySequence<byte> Content);

    static bool TryReadField(ReadOnlySequence<byte> buffer, out Field field)
    {
        const int TwoVarintsBytes = 20;
        field = default;
        Span<byte> head = stackalloc byte[(int)Math.Min(buffer.Length, TwoVarintsBytes)];
        buffer.Slice(0, head.Length).CopyTo(head);
        ReadOnlySpan<byte> rest = head;
        if (!Varint.TryRead(ref rest, out var tag))
            return false;
        var kind = GetTagWireType((uint)tag);
        var value = 0UL;
        if (kind is WireType.Varint or WireType.LengthDelimited && !Varint.TryRead(ref rest, out value))
            return false;
        var size = kind switch
        {
            WireType.LengthDelimited => (long)value,
            WireType.Fixed64 => sizeof(long),
            WireType.Fixed32 => sizeof(int),
            _ => 0,
        };
        var start = head.Length - rest.Length;
        if (buffer.Length < start + size)
            return false;
        field = new(GetTagFieldNumber((uint)tag), buffer.Slice(0, start + size), buffer.Slice(start, size));
        return true;
    }
}
