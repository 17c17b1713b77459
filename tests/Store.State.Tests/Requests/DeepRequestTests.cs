using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.State.Requests;
using Xunit;

namespace Store.State.Tests;

/// <summary>
/// Tests requests at protobuf's maximum nesting depth. Wrapping a request in a log entry adds one more level. If a
/// member could not parse that entry, it would crash on every restart.
/// </summary>
public sealed class DeepRequestTests
{
    [Theory]
    [InlineData(49)]
    [InlineData(50)]
    [InlineData(51)]
    public void A_deeply_nested_transaction_is_applied(int levels)
    {
        var request = new TxnRequest { Success = { Put("innermost") } };
        for (var level = 1; level < levels; level++)
            request = new() { Success = { new RequestOp { RequestTxn = request } } };
        if (Receive(TxnRequest.Parser, request.ToByteArray()) is { } received)
            Assert.Equal(StoreError.None, new Machine().Run(new() { Txn = received }).Error);
    }

    /// <summary>Protobuf preserves unknown fields, and empty groups can be nested.</summary>
    [Theory]
    [InlineData(99)]
    [InlineData(100)]
    [InlineData(101)]
    public void A_request_with_deeply_nested_unknown_groups_is_applied(int levels)
    {
        byte[] groups = [.. Enumerable.Repeat((byte)0x7b, levels), .. Enumerable.Repeat((byte)0x7c, levels)];
        if (Receive(DeleteRangeRequest.Parser, [.. groups, 0x0a, 0x01, (byte)'k']) is { } received)
            Assert.Equal(StoreError.None, new Machine().Run(new() { DeleteRange = received }).Error);
    }

    /// <summary>Parses a request as the server does. Returns <c>null</c> if the server would reject it.</summary>
    static T? Receive<T>(MessageParser<T> parser, byte[] message)
        where T : class, IMessage<T>
    {
        try
        {
            return parser.ParseFrom(message);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    [Fact]
    public void An_alarm_of_an_unknown_type_is_not_raised()
    {
        var machine = new Machine();
        machine.Run(
            new()
            {
                Alarm = new()
                {
                    Action = AlarmRequest.Types.AlarmAction.Activate,
                    MemberID = 1,
                    Alarm = (AlarmType)258,
                },
            }
        );
        Assert.Empty(machine.View.Cluster.Alarms);
    }

    [Fact]
    public void Nested_transactions_share_one_operation_limit()
    {
        var inner = new TxnRequest();
        for (var key = 0; key < 60; key++)
            inner.Success.Add(Put($"k{key}"));
        var outer = new TxnRequest();
        for (var i = 0; i < 60; i++)
            outer.Success.Add(new RequestOp { RequestTxn = inner });
        Assert.Equal(StoreError.TooManyOperations, RequestValidation.CheckTxn(outer, maxOperations: 128));
    }

    static RequestOp Put(string key) => new() { RequestPut = new() { Key = Machine.Text(key) } };
}
