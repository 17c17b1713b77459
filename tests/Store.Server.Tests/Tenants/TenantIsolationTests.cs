using System.Collections;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Store.Protocol.Tenants;
using Store.Rpc.Calls;
using Store.Startup;
using Store.State.Auth;
using Store.State.Mvcc;
using Xunit;
using static Store.Server.Tests.IsolationCases;

namespace Store.Server.Tests;

/// <summary>
/// Attacks a tenant and a role tenant through every RPC, gateway route and HTTP endpoint. An attacker knows the
/// victims' prefixes and even their stored lease IDs. No response may contain a victim's data or change when the
/// victims write, and the victims' state must stay the same.
/// </summary>
[Tier2]
public sealed class TenantIsolationTests(TenantIsolationTests.Fixture fixture)
    : IClassFixture<TenantIsolationTests.Fixture>
{
    /// <summary>An upper bound for the revisions that the victims create in one round of writes.</summary>
    internal const int RevisionsPerRound = 9;

    const string Secret = "secret";

    static readonly string[] Victims = ["victim", "kamaji-victim"];

    /// <summary>The fields that follow the shared revision counter, the Raft log or the clock.</summary>
    static readonly string[] Counters =
    [
        "header",
        "newest",
        "to",
        "time_ms",
        "first_time_ms",
        "last_time_ms",
        "bucket_ms",
        "raftIndex",
        "raftAppliedIndex",
        "TTL",
    ];

    static CancellationToken Token => TestContext.Current.CancellationToken;

    public static TheoryData<string> Attackers => ["tenant", "kamaji", "readwrite", "deleted"];

    UserClient Root => fixture.Cluster.Root;

    [Fact]
    public void Every_method_has_a_case()
    {
        var any = new Target(ByteString.Empty, ByteString.Empty, 0, 0);
        var covered = Reads(any).Concat(Writes(any)).Select(each => each.Method).Concat(Denied);
        Assert.Equal(MethodRows.Table.Methods.Select(NameOf).Distinct().Order(), covered.Distinct().Order());
    }

    [Theory]
    [MemberData(nameof(Attackers))]
    public async Task No_request_reads_counts_or_changes_the_data_of_another_tenant(string attacker)
    {
        using var client = Connect(attacker);
        var targets = await PrepareAsync();
        var first = await CallAsync(client, targets.SelectMany(Reads).Distinct());
        await WriteSecretsAsync();
        var second = await CallAsync(client, targets.SelectMany(Reads).Distinct());
        Assert.Equal(first.Select(each => Describe(each, attacker)), second.Select(each => Describe(each, attacker)));

        var before = await DumpVictimsAsync();
        var writes = await CallAsync(client, targets.SelectMany(Writes));
        Assert.DoesNotContain([.. first, .. second, .. writes], RevealsSecret);
        Assert.Equal(before, await DumpVictimsAsync());
        Assert.Equal(attacker != "deleted", writes.Exists(each => each.Responses is [PutResponse]));
    }

    [Theory]
    [MemberData(nameof(Attackers))]
    public async Task Administrative_requests_are_denied(string attacker)
    {
        using var client = Connect(attacker);
        var requests = Denied.Select(name => (name, DeniedRequest(Rows(name).First().Descriptor.InputType)));
        Assert.All(await CallAsync(client, requests), each => Assert.Equal(StatusCode.PermissionDenied, each.Code));
    }

    [Theory]
    [MemberData(nameof(Attackers))]
    public async Task No_http_endpoint_reveals_another_tenant(string attacker)
    {
        using var client = Connect(attacker);
        var first = await GetPagesAsync(client);
        await WriteSecretsAsync();
        Assert.Equal(first, await GetPagesAsync(client));
        Assert.DoesNotContain(first, page => page.Contains("victim", StringComparison.Ordinal));
    }

    /// <summary>Shows that the cases would reveal a leak, because they do reach the data of their own sender.</summary>
    [Fact]
    public async Task The_same_requests_return_the_data_to_its_owner()
    {
        using var client = Connect("victim");
        var outcomes = await CallAsync(client, (await PrepareAsync()).SelectMany(Reads));
        string[] readers =
        [
            "range",
            "txn",
            "watch",
            "timetolive",
            "leader",
            "changes",
            "difference",
            "content",
            "restore",
            "revert",
        ];
        var revealing = outcomes.Where(RevealsSecret).Select(each => each.Route.Split('/')[^1]).ToHashSet();
        Assert.Superset(readers.Concat(["RangeStream", "Watch"]).ToHashSet(), revealing);
    }

    static string NameOf(RpcMethod method) => $"{method.Descriptor.Service.Name}/{method.Descriptor.Name}";

    static IEnumerable<RpcMethod> Rows(string name) => MethodRows.Table.Methods.Where(row => NameOf(row) == name);

    static ByteString Text(string text) => ByteString.CopyFromUtf8(text);

    static string PrefixOf(string user) => user.StartsWith("kamaji", StringComparison.Ordinal) ? $"/{user}/" : "";

    static bool RevealsSecret(CallOutcome outcome) =>
        outcome.Error.Contains(Secret, StringComparison.Ordinal)
        || outcome.Responses.Exists(response =>
            response
                is LeaseTimeToLiveResponse { GrantedTTL: Fixture.VictimTtl }
                    or LeaseKeepAliveResponse { TTL: Fixture.VictimTtl }
            || Encoding.Latin1.GetString(response.ToByteArray()).Contains(Secret, StringComparison.Ordinal)
        );

    static async Task<List<CallOutcome>> CallAsync(AnyMethodClient client, IEnumerable<(string, IMessage)> requests)
    {
        List<CallOutcome> outcomes = [];
        foreach (var (name, request) in requests)
        foreach (var row in Rows(name))
            outcomes.AddRange(await client.CallAsync(row, request));
        return outcomes;
    }

    static string Describe(CallOutcome outcome, string attacker)
    {
        var responses = outcome.Responses.ConvertAll(each => each.Descriptor.Parser.ParseFrom(each.ToByteString()));
        responses.ForEach(ClearCounters);
        // The number of buckets follows the clock.
        foreach (var buckets in responses.OfType<TimelineResponse>().Select(timeline => timeline.Buckets))
        {
            var total = buckets.Sum(bucket => bucket.Writes + bucket.Deletions + bucket.Heartbeats);
            buckets.Clear();
            buckets.Add(new TimelineBucket { Writes = total });
        }
        // A user outside all tenants belongs to the cluster's operator, and sees the size of the whole database.
        foreach (var status in responses.OfType<StatusResponse>().Where(_ => attacker == "readwrite"))
            (status.DbSize, status.DbSizeInUse) = (0, 0);
        return $"{outcome.Route} {outcome.Request}: {string.Join(' ', responses)} {outcome.Code} {outcome.Error}";
    }

    static void ClearCounters(IMessage message)
    {
        foreach (var field in message.Descriptor.Fields.InDeclarationOrder())
        {
            var value = field.Accessor.GetValue(message);
            if (Counters.Contains(field.Name))
                field.Accessor.Clear(message);
            else
                foreach (var nested in (value as IList ?? new[] { value }).OfType<IMessage>())
                    ClearCounters(nested);
        }
    }

    static async Task<List<string>> GetPagesAsync(AnyMethodClient client)
    {
        List<string> pages = [];
        foreach (
            var route in ClientApi.Routes(_ => Task.CompletedTask, new(null!, default, null!), null!, null!, null!)
        )
        {
            using var response = await client.Http.GetAsync(route.Path, Token);
            pages.Add($"{route.Path} {response.StatusCode} {await response.Content.ReadAsStringAsync(Token)}");
        }
        return pages;
    }

    AnyMethodClient Connect(string user) => new(fixture.Users[user], fixture.Cluster.Members[0].ClientUrl);

    /// <summary>Lets the victims write, and returns the ways in which an attacker can name their data.</summary>
    async Task<List<Target>> PrepareAsync()
    {
        var since = await Root.PutAsync("start");
        await WriteSecretsAsync();
        var zero = ByteString.CopyFrom(0);
        List<Target> targets =
        [
            new(zero, zero, IsolationCases.Lease, since),
            new(Text("a"), zero, IsolationCases.Lease, since),
            new(Text("/kamaji/a"), Text("/kamaji0"), IsolationCases.Lease, since),
        ];
        foreach (var name in Victims)
        {
            var keys = KeySpan.OfPrefix((await InfoAsync(name)).Prefix);
            var key = ByteString.CopyFrom([.. keys.From.Span, (byte)'a']);
            var stored = await Root.Kv.RangeAsync(new() { Key = key }, cancellationToken: Token);
            targets.Add(new(key, keys.RangeEnd, stored.Kvs[0].Lease, since));
        }
        // An attacker's own key, with another tenant's lease.
        targets.Add(targets[2] with { Lease = targets[3].Lease });
        return targets;
    }

    /// <summary>Adds a key, a lease and history to each victim.</summary>
    async Task WriteSecretsAsync()
    {
        foreach (var name in Victims)
        {
            var (victim, key) = (fixture.Users[name], PrefixOf(name) + "a");
            var revision = await victim.PutAsync(key, Secret, IsolationCases.Lease);
            await victim.PutAsync($"{key}/{Secret}/{revision}", Secret);
            await victim.PutAsync($"{key}/{Secret}", Secret, IsolationCases.Lease);
            await victim.Leases.LeaseGrantAsync(new() { TTL = Fixture.VictimTtl }, cancellationToken: Token);
        }
    }

    async Task<TenantInfo> InfoAsync(string name) =>
        (await Root.Tenants.GetAsync(new() { Name = name }, cancellationToken: Token)).Tenant;

    /// <summary>Returns the victims' keys, lease attachments, usage and compaction points.</summary>
    async Task<List<IMessage>> DumpVictimsAsync()
    {
        List<IMessage> dump = [];
        foreach (var name in Victims)
        {
            var info = await InfoAsync(name);
            // The allowance is a share of the cluster's free memory, so it follows the attacker's own usage.
            info.MemoryAllowanceBytes = 0;
            var range = new RangeRequest { Key = info.Prefix, RangeEnd = KeySpan.OfPrefix(info.Prefix).RangeEnd };
            var keys = await Root.Kv.RangeAsync(range, cancellationToken: Token);
            var lease = await Root.Leases.LeaseTimeToLiveAsync(
                new() { ID = keys.Kvs[0].Lease, Keys = true },
                cancellationToken: Token
            );
            dump.AddRange([info, keys, lease]);
        }
        dump.ForEach(ClearCounters);
        return dump;
    }

    /// <summary>One member with the victims and the attackers. Every user may read retained history.</summary>
    public sealed class Fixture : IAsyncLifetime
    {
        /// <summary>The TTL that identifies a victim's lease.</summary>
        public const long VictimTtl = 77_777;

        public TenantCluster Cluster { get; private set; } = null!;

        public Dictionary<string, UserClient> Users { get; } = [];

        public async ValueTask InitializeAsync()
        {
            Cluster = await TenantCluster.StartAsync(1, tls: false, Token, "--enable-pprof");
            foreach (var name in (string[])["tenant", "victim", "deleted"])
                Users[name] = await Cluster.CreateTenantAsync(name);
            foreach (var name in (string[])["kamaji", "kamaji-victim"])
                Users[name] = await Cluster.CreateRoleTenantAsync(name);
            await Cluster.AddUserAsync("readwrite", AuthView.ReadWrite);
            Users["readwrite"] = await Cluster.ConnectAsync("readwrite");
            foreach (var (name, user) in Users)
            {
                var ttl = Victims.Contains(name) ? VictimTtl : 3_600;
                await Cluster.Root.Auth.UserGrantRoleAsync(
                    new() { User = name, Role = AuthView.History },
                    cancellationToken: Token
                );
                await user.Leases.LeaseGrantAsync(
                    new() { ID = IsolationCases.Lease, TTL = ttl },
                    cancellationToken: Token
                );
            }
            await Cluster.Root.Tenants.DeleteAsync(new() { Name = "deleted" }, cancellationToken: Token);
            await Wait.UntilAsync(async () =>
                (await Cluster.Root.Tenants.ListAsync(new(), cancellationToken: Token)).Tenants.Count <= 4
            );
        }

        public ValueTask DisposeAsync() => Cluster.DisposeAsync();
    }
}
