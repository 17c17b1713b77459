using Google.Protobuf;
using Store.Node.Loop;
using Store.Protocol.Replicated;
using Store.Raft.Log;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Tests how a request is formatted in the "apply request took too long" log message.</summary>
public sealed class AppliedBatchFormatterTests
{
    static readonly ByteString A = ByteString.CopyFromUtf8("a"),
        B = ByteString.CopyFromUtf8("b"),
        Secret = ByteString.CopyFromUtf8("secret");

    [Fact]
    public void The_text_contains_keys_but_never_values() =>
        Assert.Equal(
            "header:<ID:7 username:\"ops\" > txn:<compare:<key:\"a\" > success:<request_put:<key:\"b\""
                + " value_size:6 > > > ",
            Format(
                1,
                new()
                {
                    RequestId = 7,
                    Username = "ops",
                    Txn = new()
                    {
                        Compare =
                        {
                            new Protocol.Etcdserverpb.Compare { Key = A, Value = Secret },
                        },
                        Success =
                        {
                            new Protocol.Etcdserverpb.RequestOp
                            {
                                RequestPut = new() { Key = B, Value = Secret },
                            },
                        },
                    },
                }
            )
        );

    [Fact]
    public void A_batch_is_formatted_as_its_first_request_and_a_count() =>
        Assert.Equal(
            "header:<ID:1 > delete_range:<key:\"a\" range_end:\"b\" > and 2 more",
            Format(
                3,
                new()
                {
                    RequestId = 1,
                    DeleteRange = new() { Key = A, RangeEnd = B },
                }
            )
        );

    static string Format(int count, Command command) =>
        AppliedBatchFormatter.Format(new(new(new(1), new(1), EntryKind.Normal, command.ToByteArray()), count, 0));
}
