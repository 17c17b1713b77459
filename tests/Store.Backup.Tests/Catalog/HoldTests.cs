using Store.Backup.Catalog;
using Xunit;

namespace Store.Backup.Tests;

public sealed class HoldTests
{
    [Fact]
    public async Task A_release_spares_the_hold_of_another_cluster_with_the_same_name()
    {
        var token = TestContext.Current.CancellationToken;
        using var location = new MemoryTarget();
        var catalog = new BackupCatalog(location, key: null);
        string[] sets = ["0000000000000001", "0000000000000002", "0000000000000003", "0000000000000004"];
        foreach (var (incarnation, name) in sets.Zip([null, null, "orders", "payments"]))
        {
            var full = TestManifests.Full(7) with { Incarnation = incarnation, ClusterName = name };
            await catalog.PublishAsync(full, lastPart: default, token);
            await catalog.HoldAsync(full, "before-upgrade", token);
        }

        await catalog.ReleaseAsync("before-upgrade", [sets[0]], "orders", token);

        var holds = (await catalog.ReadAsync("", token)).Holds;
        Assert.Equal([sets[1], sets[3]], holds.Select(hold => hold.Backup.Incarnation).Order(StringComparer.Ordinal));
    }
}
