using System.Buffers;
using Google.Protobuf;
using Store.Protocol.Replicated;
using Store.Raft.Log;
using Store.State.Commands;
using Store.State.Engine;
using Xunit;

namespace Store.State.Tests;

public sealed class ProtobufReaderTests
{
    [Fact]
    public void The_fields_that_the_protobuf_library_writes_are_read_back()
    {
        ReadOnlySpan<byte> message = SampleMessage();
        List<(int, ulong, string)> fields = [];
        while (ProtobufReader.TryReadField(ref message, out var header, out var content))
            fields.Add((header.Number, header.Value, Convert.ToHexString(content)));

        Assert.Equal([(1, ulong.MaxValue, ""), (300, 2, "6162"), (3, 1UL << 60, ""), (4, 7, ""), (5, 0, "")], fields);
        Assert.True(message.IsEmpty);
    }

    [Theory]
    [InlineData("0001")] // Field number zero.
    [InlineData("888080801001")] // A tag above 32 bits.
    [InlineData("08")] // No value.
    [InlineData("08FFFFFFFFFFFFFFFFFFFF01")] // A varint of 11 bytes.
    [InlineData("0A0261")] // Truncated content.
    [InlineData("0A818080801061")] // A length above 32 bits.
    [InlineData("0901020304050607")] // A truncated fixed64.
    [InlineData("0D010203")] // A truncated fixed32.
    [InlineData("0B0C")] // A group.
    [InlineData("0E01")] // An undefined wire type.
    public void A_malformed_field_is_not_consumed(string hex)
    {
        ReadOnlySpan<byte> message = Convert.FromHexString(hex);
        Assert.False(ProtobufReader.TryReadField(ref message, out _, out _));
        Assert.Equal(hex, Convert.ToHexString(message));
    }

    [Fact]
    public void The_headers_do_not_depend_on_where_a_message_is_split()
    {
        var message = SampleMessage();
        var whole = Headers(new(message));
        Assert.Equal(5, whole.Count);
        for (var at = 0; at <= message.Length; at++)
        {
            var last = new Segment(message.AsMemory(at), runningIndex: at, next: null);
            var first = new Segment(message.AsMemory(0, at), runningIndex: 0, next: last);
            Assert.Equal(whole, Headers(new(first, 0, last, last.Memory.Length)));
        }
    }

    [Theory]
    [InlineData(0UL)]
    [InlineData(1UL)]
    [InlineData(ulong.MaxValue)]
    public void The_request_ID_is_read_from_the_start_of_a_command(ulong id)
    {
        var command = new Command
        {
            RequestId = id,
            QuotaBytes = 5,
            Put = new(),
        }.ToByteArray();
        Assert.Equal(id, LoggedCommand.RequestIdOf(new Entry(default, default, EntryKind.Normal, command)));
    }

    static List<FieldHeader> Headers(ReadOnlySequence<byte> message)
    {
        List<FieldHeader> headers = [];
        var reader = new SequenceReader<byte>(message);
        while (ProtobufReader.TryReadHeader(ref reader, out var header))
        {
            headers.Add(header);
            reader.Advance((long)header.ContentBytes);
        }
        return headers;
    }

    static byte[] SampleMessage()
    {
        using var bytes = new MemoryStream();
        using (var output = new CodedOutputStream(bytes, leaveOpen: true))
        {
            output.WriteTag(1, WireFormat.WireType.Varint);
            output.WriteInt64(-1);
            output.WriteTag(300, WireFormat.WireType.LengthDelimited);
            output.WriteString("ab");
            output.WriteTag(3, WireFormat.WireType.Fixed64);
            output.WriteFixed64(1UL << 60);
            output.WriteTag(4, WireFormat.WireType.Fixed32);
            output.WriteFixed32(7);
            output.WriteTag(5, WireFormat.WireType.LengthDelimited);
            output.WriteString("");
        }
        return bytes.ToArray();
    }

    sealed class Segment : ReadOnlySequenceSegment<byte>
    {
        public Segment(ReadOnlyMemory<byte> memory, long runningIndex, Segment? next) =>
            (Memory, RunningIndex, Next) = (memory, runningIndex, next);
    }
}
