using System.Globalization;
using Store.Agent.Catalog;
using Store.Agent.Format;
using Store.Agent.Targets;
using Xunit;

namespace Store.Agent.Tests;

/// <summary>
/// The agent dies at every single thing that it asks of the target, before it is done and after: what is listed
/// restores, what is not is collected, and the next agent goes on.
/// </summary>
[Trait("Length", "Long")]
public sealed class CrashTests
{
    static readonly RetentionPolicy OnlyTheNewest = new(0, 0, 0, 0, 1);

    [Theory]
    [InlineData(false, MergePolicy.ShortBytesMax)]
    [InlineData(true, MergePolicy.ShortBytesMax)]
    [InlineData(false, 0)]
    [InlineData(true, 0)]
    public async Task Whatever_is_listed_after_a_crash_restores(bool diesAfter, long shortBytesMax)
    {
        var cancelled = TestContext.Current.CancellationToken;
        var before = new MemoryTarget();
        using var backups = new BackedUpMachine(target: before) { ShortBytesMax = shortBytesMax };
        await FillAsync(backups, cancelled);
        var known = RecoveryPlan
            .Newest((await backups.Catalog.ReadAsync(BackedUpMachine.Folder, cancelled)).Backups)!
            .Until;
        backups.Machine.Put("last");

        var crashes = 0;
        while (true)
        {
            var dying = new MemoryTarget(before) { DiesAt = crashes + 1, DiesAfter = diesAfter };
            backups.Connect(dying);
            if (await RunsToTheEndAsync(backups, cancelled))
                break;
            crashes++;
            await CheckAsync(backups, new(dying), known, cancelled);
        }
        // A take, a merge, retention and garbage: if these become fewer, something is not tried any more.
        Assert.True(crashes > 120, crashes.ToString(CultureInfo.InvariantCulture));
    }

    /// <summary>An older chain, a newer one, and as many deltas as are merged.</summary>
    static async Task FillAsync(BackedUpMachine backups, CancellationToken cancelled)
    {
        backups.Machine.Put("first");
        await backups.TakeFullAsync(cancelled);
        backups.Machine.Put("second");
        await backups.TakeNextAsync(cancelled);
        await backups.TakeFullAsync(cancelled);
        for (var i = 0; i < MergePolicy.RunLength - 2; i++)
        {
            backups.Machine.Put("key", i.ToString(CultureInfo.InvariantCulture));
            await backups.TakeNextAsync(cancelled);
        }
    }

    static async Task<bool> RunsToTheEndAsync(BackedUpMachine backups, CancellationToken cancelled)
    {
        try
        {
            await backups.TakeNextAsync(cancelled);
            Assert.True(await backups.MergeAsync(cancelled));
            await backups.TakeFullAsync(cancelled);
            foreach (
                var expired in Retention.Expired(
                    (await backups.Catalog.ReadAsync(BackedUpMachine.Folder, cancelled)).Backups,
                    OnlyTheNewest
                )
            )
                await backups.Catalog.RemoveAsync(expired, cancelled);
            await backups.Catalog.CollectGarbageAsync(BackedUpMachine.Folder, OrphanTracker.None, cancelled);
            return true;
        }
        catch (MemoryTarget.ProcessDied)
        {
            return false;
        }
    }

    static async Task CheckAsync(BackedUpMachine backups, MemoryTarget left, long known, CancellationToken cancelled)
    {
        backups.Connect(left);
        var listed = (await backups.Catalog.ReadAsync(BackedUpMachine.Folder, cancelled)).Backups;
        Assert.True(RecoveryPlan.Newest(listed)!.Until >= known);
        foreach (var manifest in listed)
        {
            for (var number = 0; number < manifest.Parts.Length; number++)
                Assert.True(left.Objects.ContainsKey(BackupName.OfPart(manifest.Folder, manifest.Id, number)));
        }
        var latest = await backups.RestoreAsync(new RecoveryTarget.Latest(), cancelled);
        Assert.Equal(backups.Machine.Dump(latest.View.Revision.Value), latest.Dump());

        await backups.Catalog.CollectGarbageAsync(BackedUpMachine.Folder, OrphanTracker.None, cancelled);
        Assert.Equal(listed.Sum(manifest => 1 + manifest.Parts.Length), left.Objects.Count);
        await backups.TakeNextAsync(cancelled);
        Assert.Equal(
            backups.Machine.Dump(),
            (await backups.RestoreAsync(new RecoveryTarget.Latest(), cancelled)).Dump()
        );
    }

    /// <summary>Credentials may lack the right to delete: each try would else leave one more copy.</summary>
    [Fact]
    public async Task What_was_merged_and_could_not_be_removed_is_not_merged_again()
    {
        var cancelled = TestContext.Current.CancellationToken;
        var target = new MemoryTarget();
        using var backups = new BackedUpMachine(target: target);
        await FillAsync(backups, cancelled);
        backups.Machine.Put("last");
        await backups.TakeNextAsync(cancelled);
        var before = new MemoryTarget(target);
        Assert.True(await backups.MergeAsync(cancelled));
        var merged = target.Objects.Keys.Order(StringComparer.Ordinal).ToList();
        foreach (var (name, content) in before.Objects)
            target.Objects[name] = content;
        Assert.True(await backups.MergeAsync(cancelled));
        Assert.Equal(merged, target.Objects.Keys.Order(StringComparer.Ordinal).ToList());
    }

    [Fact]
    public void Only_what_is_old_and_of_no_listed_backup_is_garbage()
    {
        var clock = new Microsoft.Extensions.Time.Testing.FakeTimeProvider();
        var grace = new OrphanTracker(TimeSpan.FromHours(6), clock);
        // By their modification times, all objects are decades old.
        static StoredObject Object(string name) => new(name, 1, DateTimeOffset.UnixEpoch);
        List<StoredObject> objects =
        [
            Object("aa/backups/2-0-full-20261127T203400Z-00000001.json"),
            Object("aa/parts/20261127T203400Z-00000001/00000"),
            Object("aa/parts/20261127T203400Z-00000002/00000"),
            Object("aa/backups/x.json.9.tmp"),
        ];
        Assert.Empty(grace.Expired(BackupCatalog.Orphans(objects)));
        clock.Advance(TimeSpan.FromHours(6));
        objects.Add(Object("aa/parts/20261127T203400Z-00000003/00000"));
        Assert.Equal(
            ["aa/parts/20261127T203400Z-00000002/00000", "aa/backups/x.json.9.tmp"],
            grace.Expired(BackupCatalog.Orphans(objects))
        );
    }
}
