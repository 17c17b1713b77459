using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Tenants;

namespace EndToEnd.Tests;

/// <summary>
/// A tenant whose neighbors write the same keys, use the same lease IDs and compact. The neighbors' prefixes sort
/// directly before and after the tenant's, so a range that is too wide on either side includes their keys.
/// </summary>
sealed class TenantUnderTest : IAsyncDisposable
{
    readonly TenantCluster cluster;
    readonly Calls calls;
    readonly Random random = new(1);
    readonly string[] neighbors = ["before", "after"];

    TenantUnderTest(TenantCluster cluster) => (this.cluster, calls) = (cluster, new(cluster.Members[0]));

    public LoopbackCluster Members => cluster.Members;

    public string Token { get; private set; } = "";

    public RevisionTranslator Revisions { get; } = new();

    public static async Task<TenantUnderTest> StartAsync(
        int members,
        string[] flags,
        CancellationToken cancellationToken
    )
    {
        // Without retention, the neighbors' compactions delete rows between those of the tenant.
        string[] all = [.. flags, "--history-retention=0"];
        var tenant = new TenantUnderTest(await TenantCluster.StartAsync(members, tls: false, cancellationToken, all));
        try
        {
            await tenant.CreateTenantsAsync();
            return tenant;
        }
        catch
        {
            await tenant.DisposeAsync();
            throw;
        }
    }

    /// <summary>Returns whether a tenant may send the step. All other steps administer the cluster.</summary>
    public static bool IsPermitted(Step step) =>
        step switch
        {
            Step.Unary { Request: var request } => request
                is not (
                    AlarmRequest
                    or DefragmentRequest
                    or HashRequest
                    or HashKVRequest
                    or MoveLeaderRequest
                    or DowngradeRequest
                )
                && !request.Descriptor.Name.StartsWith("Auth", StringComparison.Ordinal),
            _ => step is not (Step.Membership or Step.Snapshot),
        };

    /// <summary>Lets a neighbor compact, or send the request that the tenant is about to send.</summary>
    public async Task DisturbAsync(Step step)
    {
        if (step is not Step.Unary { Request: var request } || random.Next(2) == 0)
            return;
        var before = await RevisionAsync();
        if (random.Next(10) == 0)
            request = new CompactionRequest { Revision = before };
        else if (before < Revisions.HighestRequested || !IsWrite(request))
            return;
        try
        {
            await calls.CallAsync(request, neighbors[random.Next(neighbors.Length)]);
        }
        catch (RpcException)
        {
            // Many generated requests are invalid.
        }
        if (await RevisionAsync() > before)
            Revisions.AddForeign(before + 1);
    }

    public ValueTask DisposeAsync()
    {
        calls.Dispose();
        return cluster.DisposeAsync();
    }

    static bool IsWrite(Google.Protobuf.IMessage request) =>
        request is PutRequest or DeleteRangeRequest or TxnRequest or LeaseGrantRequest or LeaseRevokeRequest;

    async Task CreateTenantsAsync()
    {
        var limits = new TenantLimits { WriteBytesPerSecond = -1 };
        await cluster.CreateTenantAsync(neighbors[0], limits);
        Token = (await cluster.CreateTenantAsync("tenant", limits)).Token!;
        await cluster.CreateTenantAsync(neighbors[1], limits);
        foreach (var name in neighbors)
            await calls.CallAsync(
                new AuthenticateRequest { Name = name, Password = TenantCluster.PasswordOf(name) },
                null
            );
    }

    async Task<long> RevisionAsync() => (await cluster.Root.Maintenance.StatusAsync(new())).Header.Revision;
}
