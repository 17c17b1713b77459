using Google.Protobuf;
using Store.Node.Replication;
using Store.Protocol.Replicated;
using Store.Raft;
using Xunit;

namespace Store.Server.Tests;

/// <summary>What "apply request took too long" says of the request.</summary>
public sealed class AppliedTextTests
{
    static readonly ByteString A = ByteString.CopyFromUtf8("a"),
        B = ByteString.CopyFromUtf8("b"),
        Secret = ByteString.CopyFromUtf8("secret");

    [Fact]
    public void It_has_the_keys_and_never_a_value() =>
        Assert.Equal(
            "header:<ID:7 username:\"ops\" > txn:<compare:<key:\"a\" > success:<request_put:<key:\"b\""
                + " value_size:6 > > > ",
            Of(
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
    public void Of_several_it_names_the_first() =>
        Assert.Equal(
            "header:<ID:1 > delete_range:<key:\"a\" range_end:\"b\" > and 2 more",
            Of(
                3,
                new()
                {
                    RequestId = 1,
                    DeleteRange = new() { Key = A, RangeEnd = B },
                }
            )
        );

    static string Of(int count, Command command) =>
        AppliedText.Of(new(new(new(1), new(1), EntryKind.Normal, command.ToByteArray()), count, 0));
}
