using Store.Backup.Catalog;
using Store.Backup.Format;
using Xunit;

namespace Store.Backup.Tests;

public sealed class HoldTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_backup_stays_whole_if_it_gets_a_hold_after_retention_has_chosen_it(bool duringDeletion)
    {
        var token = TestContext.Current.CancellationToken;
        using var location = new MemoryTarget();
        using var source = new BackedUpMachine(target: location);
        source.Machine.Put("key", "value");
        var full = await source.TakeFullAsync(token);
        var hold = BackupName.ForHold(BackupName.ForManifest(full), "audit");
        var expected = new Dictionary<string, byte[]>(location.Objects, StringComparer.Ordinal) { [hold] = [] };
        if (duringDeletion)
            location.BeforeDelete = _ => location.Objects[hold] = [];
        else
            location.Objects[hold] = [];

        Assert.False(await source.Catalog.RemoveAsync(full, token));

        Assert.All(expected, stored => Assert.Equal(stored.Value, location.Objects[stored.Key]));
    }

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
