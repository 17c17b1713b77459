using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.State.Requests;
using Xunit;

namespace Store.State.Tests;

public sealed class ElementCountTests
{
    const int MaxOperations = 100;

    static bool ExceedsLimit(byte[] message) =>
        ElementCount.Count(TxnRequest.Descriptor, new(message), MaxOperations) > MaxOperations;

    static byte[] Repeated(int count, params byte[] part) =>
        [.. Enumerable.Repeat(part, count).SelectMany(bytes => bytes)];

    static TxnRequest Puts(int count, TxnRequest? within = null)
    {
        var txn = new TxnRequest();
        for (var i = 0; i < count; i++)
            txn.Success.Add(new RequestOp { RequestPut = new() { Key = Machine.Text($"key-{i}") } });
        if (within is not null)
            txn.Failure.Add(new RequestOp { RequestTxn = within });
        return txn;
    }

    [Fact]
    public void Empty_comparisons_and_operations_are_counted()
    {
        foreach (var field in new byte[] { 0x0a, 0x12, 0x1a })
        {
            Assert.True(ExceedsLimit(Repeated(MaxOperations + 1, field, 0)));
            Assert.False(ExceedsLimit(Repeated(MaxOperations, field, 0)));
        }
    }

    [Fact]
    public void Nested_transactions_are_counted_but_the_contents_of_values_are_not()
    {
        // Each put counts twice: once for the operation and once for its field.
        Assert.False(ExceedsLimit(Puts(20, Puts(20)).ToByteArray()));
        Assert.True(ExceedsLimit(Puts(20, Puts(20, Puts(20))).ToByteArray()));
        var large = Puts(1);
        large.Success[0].RequestPut.Value = ByteString.CopyFrom(Repeated(1000, 0x0a, 0));
        Assert.False(ExceedsLimit(large.ToByteArray()));
    }

    [Fact]
    public void Unknown_fields_cannot_hide_operations_from_the_count()
    {
        byte[] many = Repeated(MaxOperations + 1, 0x0a, 0);
        byte[][] unknown =
        [
            [0x78, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x01],
            [0x79, 1, 2, 3, 4, 5, 6, 7, 8],
            [0x7d, 1, 2, 3, 4],
            [0x7a, 2, 1, 1],
            // Protobuf uses only the lowest 32 bits of a length and ignores the rest.
            [0x7a, 0x82, 0x80, 0x80, 0x80, 0xf0, 0x01, 1, 1],
            // This field is an empty group: a start tag followed by an end tag.
            [0x7b, 0x7c],
        ];
        foreach (var field in unknown)
        {
            Assert.Equal(MaxOperations + 1, TxnRequest.Parser.ParseFrom((byte[])[.. field, .. many]).Compare.Count);
            Assert.True(ExceedsLimit([.. field, .. many]), Convert.ToHexString(field));
        }
    }

    [Fact]
    public void A_malformed_message_is_left_for_the_parser_to_reject()
    {
        Assert.False(ExceedsLimit(Repeated(1000, 0xff)));
        Assert.False(ExceedsLimit([0x0a, 0xff, 0x7f, .. new byte[1000]]));
    }
}
