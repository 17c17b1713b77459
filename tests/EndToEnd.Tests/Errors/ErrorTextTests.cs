using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Protocol.Authpb;
using Store.Protocol.Etcdserverpb;
using Xunit;
using Action = Store.Protocol.Etcdserverpb.AlarmRequest.Types.AlarmAction;
using Downgrade = Store.Protocol.Etcdserverpb.DowngradeRequest.Types.DowngradeAction;

namespace EndToEnd.Tests;

/// <summary>
/// Triggers every etcd error on running members and verifies, byte for byte, the text that a gRPC client receives. Each
/// table row pairs an error with a request that causes it. The rows of a table run in order on the same member.
/// </summary>
public sealed class ErrorTextTests(ITestOutputHelper output)
{
    static readonly TimeSpan CallTimeout = TimeSpan.FromMinutes(2);

    readonly HashSet<string> observed = new(StringComparer.Ordinal);

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Every_reachable_etcd_error_is_returned_with_its_exact_code_and_text()
    {
        foreach (
            var rows in (Func<Task>[])
                [RequestsAsync, UsersAsync, SignedTokensAsync, QuotaAsync, MembersAsync, ElectionsAsync]
        )
        {
            var started = Stopwatch.GetTimestamp();
            await rows();
            output.WriteLine($"{rows.Method.Name}: {Stopwatch.GetElapsedTime(started).TotalSeconds:0.0} s");
        }

        var contract = ErrorTexts.Table.Split('\n').ToHashSet(StringComparer.Ordinal);
        Assert.Equal(63, contract.Count);
        Assert.Empty(contract.Except(observed).Except(ErrorTexts.Unreachable.Keys));
        Assert.Empty(observed.Except(contract));
        Assert.Empty(observed.Intersect(ErrorTexts.Unreachable.Keys));
        Assert.Empty(ErrorTexts.Unreachable.Keys.Except(contract));
        output.WriteLine($"observed {observed.Count} of {contract.Count} error texts");
    }

    /// <summary>Covers invalid requests to a single member.</summary>
    async Task RequestsAsync()
    {
        await using var cluster = await StartAsync(1);
        using var calls = new Calls(cluster[0]);
        foreach (
            var before in (IMessage[])
                [
                    Put("a"),
                    Put("a"),
                    new CompactionRequest { Revision = 3 },
                    new LeaseGrantRequest { ID = 5, TTL = 1000 },
                ]
        )
            await calls.CallAsync(before, null);
        (string Error, IMessage Request)[] rows =
        [
            ("InvalidArgument: etcdserver: key is not provided", Put("")),
            ("InvalidArgument: etcdserver: key not found", new PutRequest { Key = Key("nowhere"), IgnoreValue = true }),
            (
                "InvalidArgument: etcdserver: value is provided",
                new PutRequest
                {
                    Key = Key("a"),
                    Value = Key("v"),
                    IgnoreValue = true,
                }
            ),
            (
                "InvalidArgument: etcdserver: lease is provided",
                new PutRequest
                {
                    Key = Key("a"),
                    Lease = 5,
                    IgnoreLease = true,
                }
            ),
            (
                "InvalidArgument: etcdserver: too many operations in txn request",
                Txn([.. Enumerable.Range(0, 129).Select(n => Put($"{n}"))])
            ),
            ("InvalidArgument: etcdserver: duplicate key given in txn request", Txn(Put("a"), Put("a"))),
            (
                "InvalidArgument: etcdserver: invalid sort option",
                new RangeRequest { Key = Key("a"), SortOrder = (RangeRequest.Types.SortOrder)7 }
            ),
            (
                "OutOfRange: etcdserver: mvcc: required revision has been compacted",
                new RangeRequest { Key = Key("a"), Revision = 2 }
            ),
            (
                "OutOfRange: etcdserver: mvcc: required revision is a future revision",
                new RangeRequest { Key = Key("a"), Revision = 100 }
            ),
            ("NotFound: etcdserver: requested lease not found", new LeaseRevokeRequest { ID = 77 }),
            ("FailedPrecondition: etcdserver: lease already exists", new LeaseGrantRequest { ID = 5, TTL = 1000 }),
            ("OutOfRange: etcdserver: too large lease TTL", new LeaseGrantRequest { ID = 6, TTL = 9_000_000_001 }),
            (
                "InvalidArgument: etcdserver: request is too large",
                new PutRequest { Key = Key("a"), Value = ByteString.CopyFrom(new byte[1_700_000]) }
            ),
            ("FailedPrecondition: etcdserver: bad leader transferee", new MoveLeaderRequest { TargetID = 1 }),
            (
                "InvalidArgument: etcdserver: wrong downgrade target version format",
                new DowngradeRequest { Action = Downgrade.Validate, Version = "soon" }
            ),
            (
                "FailedPrecondition: etcdserver: no inflight downgrade job",
                new DowngradeRequest { Action = Downgrade.Cancel }
            ),
        ];
        // A new cluster agrees on its version shortly after it starts.
        await AssertErrorEventuallyAsync("InvalidArgument: etcdserver: invalid downgrade target version", () =>
            calls.CallAsync(new DowngradeRequest { Action = Downgrade.Validate, Version = "1.0" }, null)
        );
        foreach (var (error, request) in rows)
            await AssertErrorAsync(error, () => calls.CallAsync(request, null));

        await calls.CallAsync(
            new AlarmRequest
            {
                Action = Action.Activate,
                Alarm = AlarmType.Corrupt,
                MemberID = 1,
            },
            null
        );
        await AssertErrorAsync("DataLoss: etcdserver: corrupt cluster", () => calls.CallAsync(Put("a"), null));
        await AssertInvalidVersionRejectedAsync(cluster[0]);
    }

    /// <summary>Sends a client API version that is not valid UTF-8, which regular etcd clients cannot do.</summary>
    async Task AssertInvalidVersionRejectedAsync(MemberProcess member)
    {
        using var channel = GrpcChannel.ForAddress(
            member.ClientUrl,
            new() { HttpHandler = new SocketsHttpHandler { RequestHeaderEncodingSelector = (_, _) => Encoding.Latin1 } }
        );
        var bad = new Metadata { { "client-api-version", "3.7\u00ff" } };
        const string Error = "InvalidArgument: etcdserver: invalid client api version";
        await AssertErrorAsync(Error, () =>
            new KV.KVClient(channel).RangeAsync(new() { Key = Key("a") }, bad, cancellationToken: Token).ResponseAsync
        );
        using var watch = new Watch.WatchClient(channel).Watch(bad, cancellationToken: Token);
        await AssertErrorAsync(Error, () => watch.ResponseStream.MoveNext(Token));
    }

    /// <summary>Covers user and role errors, first with authentication disabled and then with it enabled.</summary>
    async Task UsersAsync()
    {
        await using var cluster = await StartAsync(1, "--bcrypt-cost", "4");
        using var calls = new Calls(cluster[0]);
        const string Root = UserRequests.Root;
        await AssertErrorAsync("FailedPrecondition: etcdserver: root user does not exist", () =>
            calls.CallAsync(new AuthEnableRequest(), null)
        );
        foreach (var before in (IMessage[])[User(Root), User("bob"), new AuthRoleAddRequest { Name = "r" }])
            await calls.CallAsync(before, null);
        (string Error, IMessage Request)[] rows =
        [
            ("FailedPrecondition: etcdserver: root user does not have root role", new AuthEnableRequest()),
            (
                "FailedPrecondition: etcdserver: authentication is not enabled",
                new AuthenticateRequest { Name = "bob", Password = "bob" }
            ),
            ("InvalidArgument: etcdserver: user name is empty", User("")),
            ("FailedPrecondition: etcdserver: user name already exists", User("bob")),
            ("FailedPrecondition: etcdserver: user name not found", new AuthUserGetRequest { Name = "zed" }),
            ("InvalidArgument: etcdserver: role name is empty", new AuthRoleAddRequest()),
            ("FailedPrecondition: etcdserver: role name already exists", new AuthRoleAddRequest { Name = "r" }),
            ("FailedPrecondition: etcdserver: role name not found", new AuthRoleGetRequest { Role = "zed" }),
            ("InvalidArgument: etcdserver: permission not given", new AuthRoleGrantPermissionRequest { Name = "r" }),
            (
                "FailedPrecondition: etcdserver: role is not granted to the user",
                new AuthUserRevokeRoleRequest { Name = "bob", Role = "r" }
            ),
            (
                "FailedPrecondition: etcdserver: permission is not granted to the role",
                new AuthRoleRevokePermissionRequest { Role = "r", Key = Key("a") }
            ),
        ];
        foreach (var (error, request) in rows)
            await AssertErrorAsync(error, () => calls.CallAsync(request, null));

        foreach (
            var before in (IMessage[])
                [
                    new AuthUserGrantRoleRequest { User = Root, Role = Root },
                    new AuthEnableRequest(),
                    LogIn(Root),
                    LogIn("bob"),
                ]
        )
            await calls.CallAsync(before, null);
        (string Error, IMessage Request, string? As)[] authRows =
        [
            (
                "InvalidArgument: etcdserver: authentication failed, invalid user ID or password",
                new AuthenticateRequest { Name = "bob", Password = "wrong" },
                null
            ),
            ("PermissionDenied: etcdserver: permission denied", new RangeRequest { Key = Key("a") }, "bob"),
            ("Unauthenticated: etcdserver: invalid auth token", new RangeRequest { Key = Key("a") }, Step.UnknownUser),
            ("InvalidArgument: etcdserver: invalid auth management", new AuthUserDeleteRequest { Name = Root }, Root),
        ];
        foreach (var (error, request, user) in authRows)
            await AssertErrorAsync(error, () => calls.CallAsync(request, user));
    }

    /// <summary>
    /// Covers the stale auth revision error. Only a JWT records the auth revision at which it was issued.
    /// </summary>
    async Task SignedTokensAsync()
    {
        var key = Path.GetTempFileName();
        try
        {
            File.WriteAllBytes(key, RandomNumberGenerator.GetBytes(40));
            await using var cluster = await StartAsync(
                1,
                "--bcrypt-cost",
                "4",
                "--auth-token",
                $"jwt,sign-method=HS256,priv-key={key}"
            );
            using var calls = new Calls(cluster[0]);
            foreach (
                var (request, user) in ((IMessage, string?)[])
                    [
                        (User("root"), null),
                        (new AuthUserGrantRoleRequest { User = "root", Role = "root" }, null),
                        (new AuthEnableRequest(), null),
                        (LogIn("root"), null),
                        (new AuthRoleAddRequest { Name = "later" }, "root"),
                    ]
            )
                await calls.CallAsync(request, user);
            await AssertErrorAsync("InvalidArgument: etcdserver: revision of auth store is old", () =>
                calls.CallAsync(Put("a"), "root")
            );
        }
        finally
        {
            File.Delete(key);
        }
    }

    async Task QuotaAsync()
    {
        await using var cluster = await StartAsync(1, "--quota-backend-bytes", "100000");
        using var calls = new Calls(cluster[0]);
        await calls.CallAsync(new PutRequest { Key = Key("a"), Value = ByteString.CopyFrom(new byte[90_000]) }, null);
        await AssertErrorAsync("ResourceExhausted: etcdserver: mvcc: database space exceeded", () =>
            calls.CallAsync(new PutRequest { Key = Key("b"), Value = ByteString.CopyFrom(new byte[90_000]) }, null)
        );
        // The comparison fails, so the put would not run. The transaction is still rejected, because it contains a put.
        var failingTxn = Txn(Put("b"));
        failingTxn.Compare.Add(
            new Compare
            {
                Key = Key("a"),
                Target = Compare.Types.CompareTarget.Version,
                Version = 77,
            }
        );
        await AssertErrorAsync("ResourceExhausted: etcdserver: mvcc: database space exceeded", () =>
            calls.CallAsync(failingTxn, null)
        );
    }

    /// <summary>
    /// Covers membership errors. The cluster starts with one member, adds a learner, and then adds a voter that never
    /// starts.
    /// </summary>
    async Task MembersAsync()
    {
        // The second voter never starts, so the member loses its quorum. The long election timeout delays its step-down
        // until the next request has been rejected.
        await using var cluster = await StartAsync(1, "--election-timeout=5000");
        using var calls = new Calls(cluster[0]);
        var memberId = ((MemberListResponse)await calls.CallAsync(new MemberListRequest(), null)).Members[0].ID;
        var (client, peer) = (Ports.Allocate(), Ports.Allocate());
        var learner = (
            (MemberAddResponse)
                await calls.CallAsync(
                    new MemberAddRequest { IsLearner = true, PeerURLs = { $"http://127.0.0.1:{peer}" } },
                    null
                )
        )
            .Member
            .ID;
        (string Error, IMessage Request)[] rows =
        [
            (
                "InvalidArgument: etcdserver: given member URLs are invalid",
                new MemberAddRequest { PeerURLs = { "nonsense" } }
            ),
            (
                "FailedPrecondition: etcdserver: Peer URLs already exists",
                new MemberAddRequest { PeerURLs = { cluster[0].PeerUrl } }
            ),
            ("NotFound: etcdserver: member not found", new MemberRemoveRequest { ID = 1 }),
            (
                "FailedPrecondition: etcdserver: can only promote a learner member",
                new MemberPromoteRequest { ID = memberId }
            ),
            (
                "FailedPrecondition: etcdserver: can only promote a learner member which is in sync with leader",
                new MemberPromoteRequest { ID = learner }
            ),
            (
                "FailedPrecondition: etcdserver: too many learner members in cluster",
                new MemberAddRequest { IsLearner = true, PeerURLs = { "http://127.0.0.1:1" } }
            ),
        ];
        foreach (var (error, request) in rows)
            await AssertErrorAsync(error, () => calls.CallAsync(request, null));

        var joined = cluster.Join("learner", client, peer);
        joined.Start();
        using (var atLearner = new Calls(joined))
            await AssertErrorEventuallyAsync("FailedPrecondition: etcdserver: rpc not supported for learner", () =>
                atLearner.CallAsync(new MemberListRequest(), null)
            );

        await calls.CallAsync(new MemberRemoveRequest { ID = learner }, null);
        await calls.CallAsync(new MemberAddRequest { PeerURLs = { "http://127.0.0.1:1" } }, null);
        await AssertErrorAsync("Unknown: etcdserver: re-configuration failed due to not enough started members", () =>
            calls.CallAsync(new MemberAddRequest { PeerURLs = { "http://127.0.0.1:2" } }, null)
        );
        using var watch = new Watch.WatchClient(calls.Invoker).Watch(
            new Metadata { { "hasleader", "true" } },
            cancellationToken: Token
        );
        await AssertErrorAsync("Unavailable: etcdserver: no leader", () => watch.ResponseStream.MoveNext(Token));
        using var last = new Watch.WatchClient(calls.Invoker).Watch(cancellationToken: Token);
        await last.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Key("a") } }, Token);
        Assert.True(await last.ResponseStream.MoveNext(Token));
        // While the request stream is open, the .NET client may report the closed connection instead of the final
        // status.
        await last.RequestStream.CompleteAsync();
        var stopping = cluster[0].StopAsync();
        await AssertErrorAsync("Unavailable: etcdserver: server stopped", () => last.ResponseStream.MoveNext(Token));
        await stopping;
    }

    /// <summary>Covers leadership errors in a three-member cluster by pausing members.</summary>
    async Task ElectionsAsync()
    {
        await using var cluster = await StartAsync(3);
        var leader = await cluster.LeaderAsync(Token);
        var followers = cluster.Members.Where(member => member != leader).ToArray();
        using var atLeader = new Calls(leader);
        using var atFollower = new Calls(followers[0]);
        var transferee = (await followers[1].StatusAsync(Token)).Header.MemberId;
        await AssertErrorAsync("FailedPrecondition: etcdserver: not leader", () =>
            atFollower.CallAsync(new MoveLeaderRequest { TargetID = transferee }, null)
        );

        followers[1].Pause();
        var first = atLeader.CallAsync(new MoveLeaderRequest { TargetID = transferee }, null);
        // Either request may arrive first.
        var second = atLeader.CallAsync(new MoveLeaderRequest { TargetID = transferee }, null);
        var rejected = await Task.WhenAny(first, second);
        await AssertErrorAsync("Unknown: etcdserver: too many requests", () => rejected);
        await AssertErrorAsync("Unavailable: etcdserver: request timed out", () => rejected == first ? second : first);
        followers[1].Resume();

        // On a slow machine, the request may time out before the member detects the loss of the leader. It is then
        // retried.
        await AssertErrorEventuallyAsync(
            "Unavailable: etcdserver: request timed out, possibly due to previous leader failure",
            async () =>
            {
                await cluster.WaitUntilReadyAsync(Token);
                leader = await cluster.LeaderAsync(Token);
                using var follower = new Calls(cluster.Members.First(member => member != leader));
                leader.Pause();
                try
                {
                    // Unlike a put, a membership change is not proposed again after a new leader is elected.
                    await follower.CallAsync(new MemberRemoveRequest { ID = 1 }, null);
                }
                finally
                {
                    leader.Resume();
                }
            }
        );
        await cluster.WaitUntilReadyAsync(Token);
        leader = await cluster.LeaderAsync(Token);
        using var survivor = new Calls(cluster.Members.First(member => member != leader));
        leader.Kill();
        await AssertErrorEventuallyAsync("Unavailable: etcdserver: unhealthy cluster", () =>
            survivor.CallAsync(new MemberAddRequest { PeerURLs = { "http://127.0.0.1:1" } }, null)
        );
    }

    static Task<LoopbackCluster> StartAsync(int members, params string[] flags) =>
        LoopbackCluster.StartAsync(Product.Store, members, Token, null, flags);

    async Task AssertErrorAsync(string error, Func<Task> call)
    {
        var rejected = await Assert.ThrowsAsync<RpcException>(() => call().WaitAsync(CallTimeout, Token));
        var actual = $"{rejected.StatusCode}: {rejected.Status.Detail}";
        Assert.True(actual == error, $"expected: {error}\nactual: {actual}\n{rejected.Status.DebugException}");
        observed.Add(error);
    }

    /// <summary>
    /// Retries a call until it fails with the expected error. Earlier attempts may fail with other errors.
    /// </summary>
    async Task AssertErrorEventuallyAsync(string error, Func<Task> call)
    {
        await Wait.ForAsync(
            () => Assert.ThrowsAsync<RpcException>(() => call().WaitAsync(CallTimeout, Token)),
            rejected => $"{rejected.StatusCode}: {rejected.Status.Detail}" == error,
            CallTimeout,
            error
        );
        observed.Add(error);
    }

    static ByteString Key(string text) => ByteString.CopyFromUtf8(text);

    static PutRequest Put(string key) => new() { Key = Key(key) };

    static TxnRequest Txn(params PutRequest[] puts) =>
        new() { Success = { puts.Select(put => new RequestOp { RequestPut = put }) } };

    static AuthUserAddRequest User(string name) =>
        new()
        {
            Name = name,
            Password = name,
            Options = new UserAddOptions(),
        };

    static AuthenticateRequest LogIn(string name) => new() { Name = name, Password = name };
}
