using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.State.Tests;

public sealed class TxnOperationCountTests
{
    const int Most = 100;

    static bool Exceed(byte[] message) => TxnOperationCount.Count(new(message), Most) > Most;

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
            Assert.True(Exceed(Repeated(Most + 1, field, 0)));
            Assert.False(Exceed(Repeated(Most, field, 0)));
        }
    }

    [Fact]
    public void Transactions_within_count_too_and_values_do_not()
    {
        // Each put is an operation, and a field of that.
        Assert.False(Exceed(Puts(20, Puts(20)).ToByteArray()));
        Assert.True(Exceed(Puts(20, Puts(20, Puts(20))).ToByteArray()));
        var large = Puts(1);
        large.Success[0].RequestPut.Value = ByteString.CopyFrom(Repeated(1000, 0x0a, 0));
        Assert.False(Exceed(large.ToByteArray()));
    }

    [Fact]
    public void Nothing_hides_behind_fields_that_nobody_knows()
    {
        byte[] many = Repeated(Most + 1, 0x0a, 0);
        byte[][] unknown =
        [
            [0x78, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x01],
            [0x79, 1, 2, 3, 4, 5, 6, 7, 8],
            [0x7d, 1, 2, 3, 4],
            [0x7a, 2, 1, 1],
            // Above 32 bits a length says nothing.
            [0x7a, 0x82, 0x80, 0x80, 0x80, 0xf0, 0x01, 1, 1],
            // A group, and its end.
            [0x7b, 0x7c],
        ];
        foreach (var field in unknown)
        {
            Assert.Equal(Most + 1, TxnRequest.Parser.ParseFrom((byte[])[.. field, .. many]).Compare.Count);
            Assert.True(Exceed([.. field, .. many]), Convert.ToHexString(field));
        }
    }

    [Fact]
    public void What_is_no_transaction_is_left_to_the_parser()
    {
        Assert.False(Exceed(Repeated(1000, 0xff)));
        Assert.False(Exceed([0x0a, 0xff, 0x7f, .. new byte[1000]]));
    }
}
