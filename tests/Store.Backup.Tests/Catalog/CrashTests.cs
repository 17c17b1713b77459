using System.Globalization;
using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Targets;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>
/// Crashes the agent before and after every request to the backup target. Verifies that listed backups can be restored,
/// that unlisted objects are garbage collected, and that the next agent continues the chain.
/// </summary>
[Tier2]
public sealed class CrashTests
{
    static readonly RetentionPolicy KeepLatestOnly = new(0, 0, 0, 0, 1);

    public static IEnumerable<TheoryDataRow<Layout, bool, long>> Crashes =>
        new[] { Layout.Files, Layout.Log }.SelectMany(layout =>
            new TheoryDataRow<Layout, bool, long>[]
            {
                new(layout, false, MergePolicy.MaxRewriteBytes),
                new(layout, false, 0),
                new(layout, true, 0),
            }
                .Select(row => row.With(new SoakAttribute(Shard.Backups)))
                .Prepend(new TheoryDataRow<Layout, bool, long>(layout, true, MergePolicy.MaxRewriteBytes))
        );

    [Theory]
    [MemberData(nameof(Crashes))]
    public async Task Every_backup_that_is_listed_after_a_crash_can_be_restored(
        Layout layout,
        bool crashesAfter,
        long maxRewriteBytes
    )
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        var before = new MemoryTarget();
        using var backups = new BackedUpMachine(target: before) { Layout = layout, MaxRewriteBytes = maxRewriteBytes };
        await FillAsync(backups, cancellationToken);
        var known = RecoveryPlan
            .Newest((await backups.Catalog.ReadAsync(BackedUpMachine.DirectoryPath, cancellationToken)).Backups)!
            .Until;
        backups.Machine.Put("last");

        var crashes = 0;
        while (true)
        {
            var crashing = new MemoryTarget(before) { CrashesAt = crashes + 1, CrashesAfter = crashesAfter };
            backups.Connect(crashing);
            if (await RunsToCompletionAsync(backups, cancellationToken))
                break;
            crashes++;
            await CheckAsync(backups, new(crashing), known, cancellationToken);
        }
        // The crash points cover a backup, a merge, retention and garbage collection. A lower count means that one of
        // these steps is no longer exercised.
        Assert.True(crashes > (layout == Layout.Files ? 120 : 100), crashes.ToString(CultureInfo.InvariantCulture));
    }

    /// <summary>
    /// Creates two backup chains. The newer chain has almost enough incremental backups to trigger a merge.
    /// </summary>
    static async Task FillAsync(BackedUpMachine backups, CancellationToken cancellationToken)
    {
        backups.Machine.Put("first");
        await backups.TakeFullAsync(cancellationToken);
        backups.Machine.Put("second");
        await backups.TakeNextAsync(cancellationToken);
        await backups.TakeFullAsync(cancellationToken);
        for (var i = 0; i < MergePolicy.RunLength - 2; i++)
        {
            backups.Machine.Put("key", i.ToString(CultureInfo.InvariantCulture));
            await backups.TakeNextAsync(cancellationToken);
        }
    }

    static async Task<bool> RunsToCompletionAsync(BackedUpMachine backups, CancellationToken cancellationToken)
    {
        try
        {
            await backups.TakeNextAsync(cancellationToken);
            Assert.True(await backups.MergeAsync(cancellationToken));
            await backups.TakeFullAsync(cancellationToken);
            foreach (
                var expired in Retention.Expired(
                    (await backups.Catalog.ReadAsync(BackedUpMachine.DirectoryPath, cancellationToken)).Backups,
                    KeepLatestOnly
                )
            )
                await backups.Catalog.RemoveAsync(expired, cancellationToken);
            await backups.Catalog.CollectGarbageAsync(
                BackedUpMachine.DirectoryPath,
                OrphanTracker.None,
                cancellationToken
            );
            return true;
        }
        catch (MemoryTarget.SimulatedCrashException)
        {
            return false;
        }
    }

    static async Task CheckAsync(
        BackedUpMachine backups,
        MemoryTarget left,
        long known,
        CancellationToken cancellationToken
    )
    {
        backups.Connect(left);
        var listed = (await backups.Catalog.ReadAsync(BackedUpMachine.DirectoryPath, cancellationToken)).Backups;
        Assert.True(RecoveryPlan.Newest(listed)!.Until >= known);
        foreach (var manifest in listed)
        {
            for (var number = 0; number < manifest.Parts.Length; number++)
                Assert.True(left.Objects.ContainsKey(BackupName.Locate(manifest, number).Name));
        }
        var latest = await backups.RestoreAsync(new RecoveryTarget.Latest(), cancellationToken);
        Assert.Equal(backups.Machine.Dump(latest.View.Revision.Value), latest.Dump());

        await backups.Catalog.CollectGarbageAsync(BackedUpMachine.DirectoryPath, OrphanTracker.None, cancellationToken);
        Assert.Equal(listed.Sum(manifest => manifest.Parts.Length + (manifest.IsInLog ? 0 : 1)), left.Objects.Count);
        await backups.TakeNextAsync(cancellationToken);
        Assert.Equal(
            backups.Machine.Dump(),
            (await backups.RestoreAsync(new RecoveryTarget.Latest(), cancellationToken)).Dump()
        );
    }

    /// <summary>
    /// The agent's credentials may not permit deleting objects. If the agent merged the same backups again, every
    /// attempt would leave another copy.
    /// </summary>
    [Theory]
    [InlineData(Layout.Files)]
    [InlineData(Layout.Log)]
    public async Task Merged_backups_that_could_not_be_deleted_are_not_merged_again(Layout layout)
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        var target = new MemoryTarget();
        using var backups = new BackedUpMachine(target: target) { Layout = layout };
        await FillAsync(backups, cancellationToken);
        backups.Machine.Put("last");
        await backups.TakeNextAsync(cancellationToken);
        var before = new MemoryTarget(target);
        Assert.True(await backups.MergeAsync(cancellationToken));
        var merged = target.Objects.Keys.Order(StringComparer.Ordinal).ToList();
        foreach (var (name, content) in before.Objects)
            target.Objects[name] = content;
        // At feature level 1, repeating the merge removes its sources. In the log, they are garbage.
        Assert.Equal(layout == Layout.Files, await backups.MergeAsync(cancellationToken));
        await backups.Catalog.CollectGarbageAsync(BackedUpMachine.DirectoryPath, OrphanTracker.None, cancellationToken);
        Assert.Equal(merged, target.Objects.Keys.Order(StringComparer.Ordinal).ToList());
    }

    [Fact]
    public void Only_old_objects_that_belong_to_no_listed_backup_are_garbage_collected()
    {
        var clock = new Microsoft.Extensions.Time.Testing.FakeTimeProvider();
        var grace = new OrphanTracker(TimeSpan.FromHours(6), clock);
        // The modification time of every object is decades in the past.
        static StoredObject Object(string name) => new(name, 1, DateTimeOffset.UnixEpoch);
        List<StoredObject> objects =
        [
            Object("aa/backups/2-0-full-20261127T203400Z-00000001.json"),
            Object("aa/parts/20261127T203400Z-00000001/00000"),
            Object("aa/parts/20261127T203400Z-00000002/00000"),
            Object("aa/backups/x.json.9.tmp"),
        ];
        Assert.Empty(grace.Expired(Orphans.Find(objects, new([], []))));
        clock.Advance(TimeSpan.FromHours(6));
        objects.Add(Object("aa/parts/20261127T203400Z-00000003/00000"));
        Assert.Equal(
            ["aa/parts/20261127T203400Z-00000002/00000", "aa/backups/x.json.9.tmp"],
            grace.Expired(Orphans.Find(objects, new([], [])))
        );
    }
}
