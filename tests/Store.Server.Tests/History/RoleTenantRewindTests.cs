using Grpc.Core;
using Store.Protocol;
using Store.Protocol.History;
using Xunit;
using static Store.Server.Tests.StoredObjects;

namespace Store.Server.Tests;

[Tier2]
public sealed class RoleTenantRewindTests(ConsoleMember member) : IClassFixture<ConsoleMember>
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    TenantCluster Cluster => member.Cluster;

    [Fact]
    public async Task Kubernetes_objects_require_raw_and_pods_are_not_restored()
    {
        var own = await Cluster.CreateRoleTenantAsync("kube");
        await own.PutAsync("/kube/pods/shop/web", "k8s\0pod");
        var before = new PointInTime { Revision = await own.PutAsync("/kube/configmaps/shop/web", "k8s\0map") };
        await own.RemoveAsync("/kube/", isPrefix: true);

        await AssertFailsAsync(StatusCode.FailedPrecondition, () => RestoreAsync(own, before));
        Assert.Equal(new() { Recreated = 1, Ephemeral = 1 }, (await RestoreAsync(own, before, isRaw: true)).Totals);
    }

    [Fact]
    public async Task A_time_before_the_first_write_is_rejected_unless_the_tenant_started_with_keys()
    {
        await Cluster.Root.PutAsync("/adopted/a", "original");
        var adopted = await Cluster.CreateRoleTenantAsync("adopted");
        var empty = await Cluster.CreateRoleTenantAsync("empty");
        await adopted.PutAsync("/adopted/a", "changed");
        await empty.PutAsync("/empty/a", "kept");
        var yesterday = new PointInTime { AgeMs = 86_400_000 };

        await AssertFailsAsync(StatusCode.OutOfRange, () => RestoreAsync(empty, yesterday));
        await RestoreAsync(adopted, yesterday);

        Assert.Equal(("kept", "original"), (await empty.GetAsync("/empty/a"), await adopted.GetAsync("/adopted/a")));
    }

    [Fact]
    public async Task Root_restores_and_reverts_only_the_keys_of_the_selected_tenant()
    {
        var own = await Cluster.CreateRoleTenantAsync("own");
        var other = await Cluster.CreateRoleTenantAsync("other");
        await other.PutAsync("/other/a", "old");
        var before = await own.PutAsync("/own/a", "old");
        await own.PutAsync("/own/a", "new");
        await Cluster.Root.PutAsync("/shared", "new");
        var foreign = await other.PutAsync("/other/a", "new");

        await RunAsync("revert", $"{foreign}");
        await RunAsync("restore", "/other/a", $"--at={before}");
        await RunAsync("restore", "", "--prefix", "--delete-new", $"--at={before}");

        Assert.Equal("old", await own.GetAsync("/own/a"));
        Assert.Equal(("new", "new"), (await other.GetAsync("/other/a"), await Cluster.Root.GetAsync("/shared")));

        async Task RunAsync(params string[] arguments) =>
            (await ManagedCluster.RunStoreAsync([.. arguments, "--tenant=own", "--yes", .. member.Flags])).Succeeded();
    }

    [Fact]
    public async Task Root_neither_reads_nor_writes_a_key_outside_the_selected_tenant()
    {
        await Cluster.CreateRoleTenantAsync("inside");
        await Cluster.Root.PutAsync("/outside");
        var (kv, key) = (Cluster.Root.Kv, Bytes("/outside"));
        var selected = new CallOptions([new(TenantHeader.Name, "inside")], cancellationToken: Token);

        await kv.PutAsync(new() { Key = Bytes("/inside/a") }, selected);

        Assert.Single((await kv.RangeAsync(new() { Key = Bytes("/inside/a") }, selected)).Kvs);
        Assert.Empty((await kv.RangeAsync(new() { Key = key }, selected)).Kvs);
        await AssertFailsAsync(StatusCode.PermissionDenied, () =>
            kv.PutAsync(new() { Key = key }, selected).ResponseAsync
        );
    }

    static Task<RestoreResponse> RestoreAsync(UserClient tenant, PointInTime to, bool isRaw = false)
    {
        var prefix = $"/{tenant.User}/";
        var request = new RestoreRequest
        {
            Key = Bytes(prefix),
            RangeEnd = EndOf(prefix),
            To = to,
            DeleteNew = true,
            Raw = isRaw,
        };
        return tenant.History.Restore(request, cancellationToken: Token).MergedAsync();
    }

    static async Task AssertFailsAsync(StatusCode code, Func<Task> call) =>
        Assert.Equal(code, (await Assert.ThrowsAsync<RpcException>(call)).StatusCode);
}
