using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Google.Protobuf;
using Store.Protocol.History;
using Store.Protocol.Mvccpb;
using Store.State;

namespace Store.Server;

/// <summary>The messages of a difference, written by hand: its rows stand in memory as they go on the wire, and there
/// may be millions.</summary>
/// <param name="isYaml">The values of a Kubernetes are shown as people read them.</param>
sealed class DifferenceWriter(PipeWriter writer, SendTimeout sendTimeout, bool isYaml, CancellationToken ended)
{
    /// <summary>Of one message, unless a single change is longer.</summary>
    const int MessageBytes = 256 << 10;
    const int PrefixBytes = 5;

    readonly ArrayBufferWriter<byte> changes = new(MessageBytes);

    /// <param name="answer">What the first message tells beside its changes. The last one tells the totals.</param>
    public async Task SendAsync(DifferenceResponse answer, IEnumerable<EncodedChange> rows)
    {
        var totals = new DifferenceTotals();
        foreach (var found in rows)
        {
            var change = isYaml ? found with { Before = Yaml(found.Before), After = Yaml(found.After) } : found;
            if (changes.WrittenCount > 0 && changes.WrittenCount + change.FieldBytes > MessageBytes)
            {
                if (!await SendAsync(answer))
                    return;
                answer = new();
            }
            change.WriteTo(changes);
            Count(change.Kind, totals);
        }
        answer.Totals = totals;
        await SendAsync(answer);
    }

    public static void Count(ChangeKind kind, DifferenceTotals totals)
    {
        switch (kind)
        {
            case ChangeKind.Created:
                totals.Created++;
                break;
            case ChangeKind.Deleted:
                totals.Deleted++;
                break;
            default:
                totals.Changed++;
                break;
        }
    }

    /// <summary>The fields of a message may stand in any order. False when the client is gone.</summary>
    ValueTask<bool> SendAsync(DifferenceResponse beside)
    {
        var prefix = writer.GetSpan(PrefixBytes);
        prefix[0] = 0;
        BinaryPrimitives.WriteInt32BigEndian(prefix[1..], beside.CalculateSize() + changes.WrittenCount);
        writer.Advance(PrefixBytes);
        beside.WriteTo(writer);
        writer.Write(changes.WrittenSpan);
        changes.ResetWrittenCount();
        return sendTimeout.FlushAsync(writer, ended);
    }

    static ReadOnlyMemory<byte> Yaml(ReadOnlyMemory<byte> encoded)
    {
        if (encoded.IsEmpty)
            return encoded;
        var keyValue = KeyValue.Parser.ParseFrom(encoded.Span);
        if (YamlValue.Of(keyValue.Value) is not { } yaml)
            return encoded;
        keyValue.Value = ByteString.CopyFromUtf8(yaml);
        return keyValue.ToByteArray();
    }
}
