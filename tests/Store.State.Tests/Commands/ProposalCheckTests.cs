using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.State.Commands;
using Store.State.Engine;
using Store.State.Keyspaces;
using Store.State.Requests;
using Xunit;
using Operation = Store.Protocol.Replicated.Command.OperationOneofCase;

namespace Store.State.Tests;

public sealed class ProposalCheckTests
{
    const int MaxOperations = 128;

    [Fact]
    public void A_tenant_may_empty_and_refill_its_keyspace_through_a_follower()
    {
        var put = new RequestOp { RequestPut = new() { Key = Machine.Text("a") } };
        var clear = new DeleteRangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) };
        var txn = new TxnRequest
        {
            Success =
            {
                new RequestOp { RequestDeleteRange = clear },
                put,
            },
        };
        Assert.Equal(StoreError.None, RequestValidation.CheckTxn(txn, MaxOperations));

        new Tenant(new() { Id = 1, Name = "shop" }).Keyspace.TranslateRequest(txn);
        Assert.Null(Validate(new() { Txn = txn }));
        txn.Success.Add(put);
        Assert.NotNull(Validate(new() { Txn = txn }));
    }

    [Fact]
    public void Valid_forwarded_proposals_are_accepted()
    {
        Assert.Null(
            Validate(
                new()
                {
                    RequestId = 7,
                    Put = new() { Key = Machine.Text("a") },
                }
            )
        );
        Assert.Null(
            Validate(
                new()
                {
                    Username = "u",
                    Put = new() { Key = Machine.Text("a") },
                }
            )
        );
        Assert.Null(
            Validate(
                new()
                {
                    // This lease grant passes the proposal check and is rejected only when it is applied.
                    LeaseGrant = new() { ID = -5, TTL = long.MaxValue },
                }
            )
        );
        Assert.Null(
            Validate(
                new()
                {
                    MemberAttributes = new() { MemberId = 1, Version = "3.7.1" },
                }
            )
        );
        Assert.Null(Validate(new() { AuthEnable = new() }));
    }

    [Fact]
    public void A_proposal_that_the_client_API_would_reject_does_not_enter_the_log()
    {
        Assert.NotNull(Validate(new() { RequestId = 7 }));
        Assert.NotNull(Validate(new() { Put = new() }));
        Assert.NotNull(Validate(new() { Username = "u", Put = new() }));
        Assert.NotNull(Validate(new() { Txn = new() { Success = { new RequestOp() } } }));
        Assert.NotNull(Validate(new() { Divergence = new() { MemberId = 1 } }));
        Assert.NotNull(Validate(new() { Finalize = new() { FeatureLevel = Protocol.FeatureLevels.Newest + 1 } }));
        Assert.NotNull(ProposalCheck.Validate(new(EntryKind.Normal, default), MaxOperations));
        Assert.NotNull(ProposalCheck.Validate(new(EntryKind.Normal, new byte[] { 0xff, 0xff }), MaxOperations));
        var removal = Machine.Entry(1, ConfigChangeKind.Remove, 1);
        Assert.NotNull(ProposalCheck.Validate(new(removal.Kind, removal.Data), MaxOperations));
    }

    /// <summary>
    /// The check uses field numbers without parsing the command, so it must know every operation's field number.
    /// </summary>
    [Fact]
    public void Operations_from_later_versions_are_distinguished_from_known_operations()
    {
        for (var field = 10; field < 70; field++)
        {
            // Encode an empty message in this field.
            var command = new byte[16];
            var size = Varint.Write(command, ((ulong)field << 3) | 2) + 1;
            var isKnown = Enum.IsDefined((Operation)field) || field == Command.TurnFieldNumber;
            Assert.Equal((field, !isKnown), (field, LoggedCommand.IsFromLaterVersion(command.AsMemory(0, size))));
        }
    }

    [Fact]
    public void A_membership_change_must_identify_a_member()
    {
        Assert.Equal(StoreError.None, ProposalCheck.Check(ConfigChangeKind.Remove, Change(7, 1)));
        Assert.Equal(StoreError.MemberNotFound, ProposalCheck.Check((ConfigChangeKind)99, Change(7, 1)));
        Assert.Equal(StoreError.MemberNotFound, ProposalCheck.Check(ConfigChangeKind.Remove, Change(0, 1)));
        Assert.Equal(StoreError.MemberNotFound, ProposalCheck.Check(ConfigChangeKind.Remove, new() { RequestId = 7 }));
    }

    static MemberChange Change(ulong requestId, ulong id) =>
        new()
        {
            RequestId = requestId,
            Member = new() { ID = id },
        };

    static string? Validate(Command command) =>
        ProposalCheck.Validate(new(EntryKind.Normal, command.ToByteArray()), MaxOperations);
}
