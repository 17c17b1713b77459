using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Mvccpb;
using Store.Protocol.Tenants;
using Store.Protocol.V3lockpb;
using Testing.Load;
using Testing.Model;
using Xunit;

namespace Chaos.Tests;

/// <summary>Checks small histories, in which a model plays the server and each call takes one second.</summary>
public sealed class VerdictTests
{
    static readonly RangeRequest Read = Keys.Registers.Read();

    readonly History history = new();
    readonly ModelStore server = new();
    int seconds;

    ResponseHeader Header => new() { Revision = server.Revision };

    [Theory]
    [InlineData(StatusCode.DeadlineExceeded, 0, "")]
    [InlineData(StatusCode.DeadlineExceeded, 1, "")]
    [InlineData(StatusCode.DeadlineExceeded, 2, "AtMostOnce")]
    [InlineData(StatusCode.ResourceExhausted, 1, "AtMostOnce")]
    public void Only_a_write_with_an_unknown_outcome_may_take_effect_once(StatusCode code, int times, string expected)
    {
        var put = NewPut();
        Record(put, null, code: code);
        for (var i = 0; i < times; i++)
            server.Put(put);
        Serve(Read);
        AssertViolates(expected);
    }

    [Theory]
    [InlineData(true, "m1", "")]
    [InlineData(true, "m0", "MonotonicRevision")]
    [InlineData(false, "m1", "RealTimeOrder")]
    public void Only_a_serializable_read_on_another_member_may_be_stale(bool isLocal, string member, string expected)
    {
        var stale = server.Execute(Read);
        Serve(NewPut());
        Record(new RangeRequest(Read) { Serializable = isLocal }, stale, member);
        AssertViolates(expected);
    }

    [Theory]
    [InlineData(true, "m1", "")]
    [InlineData(true, "m0", "MonotonicRevision")]
    [InlineData(false, "m1", "RealTimeOrder")]
    public void A_read_only_transaction_is_as_fresh_as_its_ranges(bool isLocal, string member, string expected)
    {
        var read = new TxnRequest
        {
            Success = { new RequestOp { RequestRange = new(Read) { Serializable = isLocal } } },
        };
        var stale = server.Execute(read);
        Serve(NewPut());
        Record(read, stale, member);
        AssertViolates(expected);
    }

    [Fact]
    public void A_swap_must_not_fail_on_an_outdated_state()
    {
        var put = NewPut();
        var swap = ApiServerRequests.Update(put.Key, NewPut().Value, modRevision: server.Revision + 1);
        var stale = server.Execute(swap);
        Serve(put);
        Record(swap, stale, "m1");
        AssertViolates("RealTimeOrder");
    }

    [Fact]
    public void A_conditional_deletion_does_not_use_up_an_earlier_plain_one()
    {
        var delete = new DeleteRangeRequest { Key = Keys.Register(0) };
        Serve(NewPut());
        var conditional = ApiServerRequests.Delete(delete.Key, server.Revision);
        Record(delete, null, code: StatusCode.DeadlineExceeded);
        Record(conditional, null, code: StatusCode.DeadlineExceeded);
        server.Execute(conditional);
        Serve(NewPut());
        server.Execute(delete);
        Serve(Read);
        AssertViolates("");
    }

    [Fact]
    public void A_read_must_return_the_keys_of_its_revision()
    {
        Serve(NewPut());
        Record(Read, new RangeResponse { Header = Header });
        AssertViolates("Serializability");
    }

    /// <summary>Each number is a response: the event of a revision, or if negative a progress notification.</summary>
    [Theory]
    [InlineData("", 2, -2, 3, 4)]
    [InlineData("Watches", 2, 4)]
    [InlineData("Watches", 2, 2)]
    [InlineData("Watches", 2, -3)]
    [InlineData("Watches", 2, 3, -2)]
    public void A_watch_must_not_skip_or_repeat_a_revision(string expected, params int[] responses)
    {
        var watch = new WatchRecord(Users.App, new() { Key = Keys.Register(0) }, TimeSpan.Zero);
        history.Watches.Enqueue(watch);
        watch.Responses.Add(NewCall(watch.Request, new WatchResponse { Header = Header, Created = true }));
        for (var i = 0; i < 3; i++)
            Serve(NewPut());
        foreach (var revision in responses)
        {
            var response = new WatchResponse { Header = new() { Revision = Math.Abs(revision) } };
            response.Events.Add(server.EventsBetween(revision - 1, revision));
            watch.Responses.Add(NewCall(watch.Request, response));
        }
        AssertViolates(expected);
    }

    [Theory]
    [InlineData(2, "")]
    [InlineData(60, "Leases")]
    public void A_lease_must_last_its_TTL(int ttl, string expected)
    {
        var grant = new LeaseGrantRequest { ID = 1, TTL = ttl };
        Record(grant, server.Grant(grant).Response);
        Serve(Client.NewPut(Keys.Leased["1"], lease: 1));
        server.Revoke(1);
        Serve(Read);
        AssertViolates(expected);
    }

    [Theory]
    [InlineData(50, true, "")]
    [InlineData(50, false, "Leases")]
    [InlineData(-1, true, "Leases")]
    public void A_query_must_find_a_live_lease_and_its_key(long ttl, bool hasKey, string expected)
    {
        var (grant, key) = (new LeaseGrantRequest { ID = 1, TTL = 60 }, Keys.Leased["1"]);
        Record(grant, server.Grant(grant).Response);
        Serve(Client.NewPut(key, lease: 1));
        var found = new LeaseTimeToLiveResponse { Header = Header, TTL = ttl };
        if (hasKey)
            found.Keys.Add(key);
        Record(new LeaseTimeToLiveRequest { ID = 1, Keys = true }, found);
        AssertViolates(expected);
    }

    [Theory]
    [InlineData(Product.Etcd, 1, "")]
    [InlineData(Product.Etcd, 2, "Leases")]
    [InlineData(Product.Store, 1, "Leases")]
    public void Only_etcd_may_end_a_lease_that_a_former_leader_has_renewed(Product product, ulong term, string expected)
    {
        var grant = new LeaseGrantRequest { ID = 1, TTL = 60 };
        Record(grant, server.Grant(grant).Response);
        var put = Client.NewPut(Keys.Leased["1"], lease: 1);
        var written = (PutResponse)server.Execute(put)!;
        written.Header.RaftTerm = 2;
        Record(put, written);
        var renewed = new LeaseKeepAliveResponse
        {
            Header = new(Header) { RaftTerm = term },
            TTL = 60,
        };
        Record(new LeaseKeepAliveRequest { ID = 1 }, renewed);
        server.Revoke(1);
        Serve(Read);
        AssertViolates(expected, product);
    }

    [Theory]
    [InlineData(Users.App, "")]
    [InlineData("neighbor", "Leases")]
    public void Deleting_a_tenant_ends_only_its_own_leases(string tenant, string expected)
    {
        var grant = new LeaseGrantRequest { ID = 1, TTL = 60 };
        Record(grant, server.Grant(grant).Response);
        Record(new TenantDeleteRequest { Name = tenant }, new TenantResponse { Header = Header });
        Record(new LeaseKeepAliveRequest { ID = 1 }, new LeaseKeepAliveResponse { Header = Header });
        AssertViolates(expected);
    }

    [Theory]
    [InlineData(1, "")]
    [InlineData(2, "Locks")]
    public void A_lock_has_one_holder(int holders, string expected)
    {
        for (var lease = 1; lease <= holders; lease++)
        {
            var (grant, key) = (new LeaseGrantRequest { ID = lease, TTL = 60 }, Keys.Locks[$"{lease}"]);
            Record(grant, server.Grant(grant).Response);
            server.Put(new() { Key = key, Lease = lease });
            Record(new LockRequest { Lease = lease }, new LockResponse { Header = Header, Key = key });
        }
        AssertViolates(expected);
    }

    [Theory]
    [InlineData("m1", "")]
    [InlineData("m0", "Permissions")]
    public void A_member_must_not_forget_a_revocation(string member, string expected)
    {
        var read = new RangeRequest { Key = Keys.Gates["1"], Serializable = true };
        var role = read.Key.ToStringUtf8();
        Record(new AuthUserGrantRoleRequest { Role = role }, new AuthUserGrantRoleResponse { Header = Header });
        Record(new AuthRoleDeleteRequest { Role = role }, new AuthRoleDeleteResponse { Header = Header });
        history.Calls.Enqueue(NewCall(read, server.Execute(read), member, user: Users.Guest));
        AssertViolates(expected);
    }

    [Fact]
    public void A_revision_must_stay_readable_until_it_is_compacted()
    {
        Record(new RangeRequest(Read) { Revision = 1 }, null, code: StatusCode.OutOfRange);
        AssertViolates("Compaction");
    }

    [Theory]
    [InlineData(2, "")]
    [InlineData(3, "Restores")]
    public void A_restored_backup_must_have_the_keys_of_its_revision(long revision, string expected)
    {
        Serve(NewPut());
        List<KeyValue> content = [.. server.Live.Values];
        Serve(NewPut());
        history.Restored.Enqueue(new(Users.App, revision, content));
        AssertViolates(expected);
    }

    /// <summary>At revision 3, the user is app. Then app is deleted, and intruder is added before revision 5.</summary>
    [Theory]
    [InlineData(3, "app", Facts.LongTtl, "")]
    [InlineData(3, "", Facts.LongTtl, "Restores")]
    [InlineData(3, "app intruder", Facts.LongTtl, "Restores")]
    [InlineData(3, "app", 60, "Restores")]
    [InlineData(5, "app", 0, "Restores")]
    [InlineData(5, "intruder", Facts.LongTtl, "Restores")]
    [InlineData(5, "intruder", 0, "")]
    public void A_restored_backup_must_have_the_users_and_leases_of_its_revision(
        long revision,
        string users,
        long ttl,
        string expected
    )
    {
        Serve(NewPut());
        Record(new AuthUserAddRequest { Name = "app" }, new AuthUserAddResponse { Header = Header });
        Record(new LeaseGrantRequest { ID = 1, TTL = Facts.LongTtl }, new LeaseGrantResponse { Header = Header });
        Serve(NewPut());
        Serve(NewPut());
        Record(new AuthUserDeleteRequest { Name = "app" }, new AuthUserDeleteResponse { Header = Header });
        Record(new AuthUserAddRequest { Name = "intruder" }, new AuthUserAddResponse { Header = Header });
        Record(new LeaseRevokeRequest { ID = 1 }, new LeaseRevokeResponse { Header = Header });
        Serve(NewPut());
        RecordRestore(revision, users, ttl == 0 ? [] : [new(Users.App, 1, ttl)]);
        AssertViolates(expected);
    }

    [Theory]
    [InlineData("app", "")]
    [InlineData("", "Restores")]
    public void A_recovery_point_must_not_change_even_if_the_model_allows_both_states(string later, string expected)
    {
        Record(new AuthUserAddRequest { Name = "app" }, null, code: StatusCode.DeadlineExceeded);
        Serve(NewPut());
        RecordRestore(2, "app", []);
        RecordRestore(2, later, []);
        AssertViolates(expected);
    }

    void RecordRestore(long revision, string users, RestoredLease[] leases)
    {
        var facts = users.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(Facts.User).ToHashSet();
        history.RestoredStates.Enqueue(new($"--at={revision}", revision, revision, facts, leases));
    }

    static PutRequest NewPut() => Client.NewPut(Keys.Register(0));

    void Serve(IMessage request) => Record(request, server.Execute(request));

    void Record(IMessage request, IMessage? response, string member = "m0", StatusCode code = StatusCode.OK) =>
        history.Calls.Enqueue(NewCall(request, response, member, code));

    Call NewCall(
        IMessage request,
        IMessage? response,
        string member = "m0",
        StatusCode code = StatusCode.OK,
        string user = Users.App
    ) =>
        new(user, member, request, response)
        {
            Start = TimeSpan.FromSeconds(seconds++),
            End = TimeSpan.FromSeconds(seconds++),
            Status = new(code, ""),
        };

    void AssertViolates(string expected, Product product = Product.Store)
    {
        var journal = new Journal(Users.App, First: 1, Listed: []) { Last = server.Revision };
        journal.Events.AddRange(server.EventsBetween(1, server.Revision));
        history.Journals.Enqueue(journal);
        Assert.Equal(
            expected,
            string.Join(' ', Verdict.Of(history, product).Violations.Select(each => each.Guarantee))
        );
    }
}
