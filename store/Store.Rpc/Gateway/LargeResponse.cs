using System.Buffers;
using System.IO.Pipelines;
using System.Text.Json;
using Google.Protobuf.Reflection;
using Store.Rpc.FlowControl;
using Store.Rpc.Json;
using Store.State.Engine;

namespace Store.Rpc.Gateway;

/// <summary>
/// Converts a large response from protobuf to JSON incrementally, without buffering the whole response. The elements of
/// repeated fields, such as the rows of a range, are converted one at a time. The few remaining fields are small and
/// are buffered until the next row or the end of the message.
/// </summary>
/// <param name="bytes">The size of the protobuf message, in bytes.</param>
sealed class LargeResponse(MessageDescriptor type, long bytes, PipeWriter output, SendTimeout sendTimeout) : IDisposable
{
    const int FlushBytes = 64 * 1024;

    readonly Utf8JsonWriter json = new(output, MessageWriter.Options);
    readonly ArrayBufferWriter<byte> collected = new();
    FieldDescriptor? openArray;
    long remainingBytes = bytes;
    long flushed;

    public bool IsComplete => remainingBytes == 0;

    public void Begin() => json.WriteStartObject();

    /// <summary>
    /// Converts the complete fields in the buffer to JSON and writes them as fast as the client reads them. Returns the
    /// unconsumed bytes.
    /// </summary>
    public async ValueTask<ReadOnlySequence<byte>> ConvertAsync(
        ReadOnlySequence<byte> buffer,
        CancellationToken cancellationToken
    )
    {
        while (!IsComplete && TryReadField(buffer, out var field))
        {
            Write(field);
            remainingBytes -= field.Encoded.Length;
            buffer = buffer.Slice(field.Encoded.Length);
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
        CloseArray();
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
            foreach (var piece in field.Encoded)
                collected.Write(piece.Span);
            return;
        }

        if (openArray != repeated)
        {
            CloseArray();
            WriteCollected();
            json.WriteStartArray(repeated.Name);
            openArray = repeated;
        }

        MessageWriter.Write(json, repeated.MessageType.Parser.ParseFrom(field.Content));
    }

    void CloseArray()
    {
        if (openArray is not null)
            json.WriteEndArray();
        openArray = null;
    }

    void WriteCollected()
    {
        MessageWriter.WriteFields(json, type.Parser.ParseFrom(collected.WrittenSpan));
        collected.ResetWrittenCount();
    }

    /// <summary>One encoded protobuf field.</summary>
    /// <param name="Encoded">The whole field, including its tag.</param>
    /// <param name="Content">The payload of a length-delimited field.</param>
    readonly record struct Field(int Number, ReadOnlySequence<byte> Encoded, ReadOnlySequence<byte> Content);

    static bool TryReadField(ReadOnlySequence<byte> buffer, out Field field)
    {
        field = default;
        var reader = new SequenceReader<byte>(buffer);
        if (!ProtobufReader.TryReadHeader(ref reader, out var header) || (ulong)reader.Remaining < header.ContentBytes)
            return false;
        var size = (long)header.ContentBytes;
        field = new(header.Number, buffer.Slice(0, reader.Consumed + size), buffer.Slice(reader.Consumed, size));
        return true;
    }
}
