using System.Text;
using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Planning;
using Store.Backup.Restore;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>
/// Verifies that manually deleted or modified objects are detected and reported before they are used.
/// </summary>
public sealed class DamageTests
{
    static async Task<BackedUpMachine> TwoChainsAsync(
        MemoryTarget target,
        Layout layout,
        CancellationToken cancellationToken
    )
    {
        var backups = new BackedUpMachine(target: target) { Layout = layout };
        backups.Machine.Put("a", "1");
        await backups.TakeFullAsync(cancellationToken);
        backups.Machine.Put("a", "2");
        await backups.TakeFullAsync(cancellationToken);
        backups.Machine.Put("a", "3");
        await backups.TakeNextAsync(cancellationToken);
        return backups;
    }

    static async Task<List<Manifest>> OldestFirstAsync(BackedUpMachine backups, CancellationToken cancellationToken) =>
        [.. (await backups.Catalog.ReadAsync("", cancellationToken)).Backups.OrderBy(backup => backup.Position)];

    [Theory]
    [InlineData(Layout.Files)]
    [InlineData(Layout.Merged)]
    public async Task A_modified_or_missing_part_is_detected_and_reported_by_name(Layout layout)
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        var target = new MemoryTarget();
        using var backups = await TwoChainsAsync(target, layout, cancellationToken);
        foreach (
            var part in target
                .Objects.Keys.Where(name => name.Contains("/parts/", StringComparison.Ordinal))
                .Order(StringComparer.Ordinal)
                .Skip(1)
        )
        {
            var original = target.Objects[part];
            target.Objects[part] = [.. original[..^1], (byte)(original[^1] ^ 1)];
            Assert.Contains(
                $"{part} is damaged: checksum mismatch",
                await FailAsync(backups),
                StringComparison.Ordinal
            );
            target.Objects[part] = original[..^1];
            Assert.Contains(
                $"{part} is damaged: it has {original.Length - 1} bytes",
                await FailAsync(backups),
                StringComparison.Ordinal
            );
            target.Objects.TryRemove(part, out _);
            Assert.Contains($"{part} is damaged: it is missing", await FailAsync(backups), StringComparison.Ordinal);
            target.Objects[part] = original;
        }
        Assert.Equal("a=3", (await backups.RestoreAsync(new RecoveryTarget.Latest(), cancellationToken)).Dump());
    }

    /// <summary>
    /// The agent scans the backup target every few minutes and backs up lost data again, so the damage is repaired long
    /// before a restore is needed.
    /// </summary>
    [Theory]
    [InlineData(Layout.Files)]
    [InlineData(Layout.Merged)]
    public async Task A_backup_with_a_missing_part_is_unusable_until_the_part_reappears(Layout layout)
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        var target = new MemoryTarget();
        using var backups = await TwoChainsAsync(target, layout, cancellationToken);
        Task InspectAsync() => backups.Catalog.CheckPartsAsync(BackedUpMachine.DirectoryPath, cancellationToken);
        async Task<CatalogContent> ReadAsync() =>
            await backups.Catalog.ReadAsync(BackedUpMachine.DirectoryPath, cancellationToken);
        await InspectAsync();
        Assert.Equal((3, 0), ((await ReadAsync()).Backups.Count, (await ReadAsync()).Unusable.Count));

        var newest = RecoveryPlan.Newest((await ReadAsync()).Backups)!.Chain[^1];
        var part = BackupName.ForPart(BackedUpMachine.DirectoryPath, newest.Id, 0);
        target.Objects.TryRemove(part, out var content);
        await InspectAsync();
        Assert.Contains(
            $"{part} is missing",
            Assert.Single((await ReadAsync()).Unusable).Message,
            StringComparison.Ordinal
        );
        Assert.DoesNotContain(newest, (await ReadAsync()).Backups);
        target.Objects[part] = content![..^1];
        await InspectAsync();
        Assert.Contains(
            $"{part} has {content!.Length - 1} bytes instead of {content.Length}",
            Assert.Single((await ReadAsync()).Unusable).Message,
            StringComparison.Ordinal
        );

        // The next backup continues from the remaining chain and includes the lost revisions.
        backups.Machine.Put("a", "4");
        await backups.TakeNextAsync(cancellationToken);
        Assert.Equal("a=4", (await backups.RestoreAsync(new RecoveryTarget.Latest(), cancellationToken)).Dump());
        target.Objects[part] = content;
        await InspectAsync();
        Assert.Equal((4, 0), ((await ReadAsync()).Backups.Count, (await ReadAsync()).Unusable.Count));
    }

    [Theory]
    [InlineData(Layout.Files)]
    [InlineData(Layout.Log)]
    [InlineData(Layout.Merged)]
    public async Task A_damaged_manifest_is_reported_and_does_not_affect_the_other_backups(Layout layout)
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        var target = new MemoryTarget();
        using var backups = await TwoChainsAsync(target, layout, cancellationToken);
        var newest = BackupName.ForManifest((await OldestFirstAsync(backups, cancellationToken))[^1]);
        target.Objects[newest][10] ^= 1;
        var content = await new BackupCatalog(target, null).ReadAsync("", cancellationToken);
        Assert.Contains("manifest is damaged", Assert.Single(content.Unusable).Message, StringComparison.Ordinal);
        var rejected = await FailAsync(backups);
        Assert.Contains("manifest is damaged", rejected, StringComparison.Ordinal);
        Assert.EndsWith("specify revision 3", rejected, StringComparison.Ordinal);
        Assert.Equal("a=2", (await backups.RestoreAsync(new RecoveryTarget.Revision(3), cancellationToken)).Dump());
        // The parts of the damaged backup are not garbage collected, because an administrator may want to inspect them.
        Assert.Empty(Orphans.Find(await target.ListAsync("", cancellationToken), content));
    }

    /// <summary>
    /// An incremental backup without a new revision can still contain changes. Silently skipping it could, for example,
    /// restore a user that was just deleted.
    /// </summary>
    [Theory]
    [InlineData(Layout.Files)]
    [InlineData(Layout.Log)]
    [InlineData(Layout.Merged)]
    [Tier2]
    public async Task A_damaged_incremental_backup_with_no_new_revision_blocks_a_restore_until_a_later_one_exists(
        Layout layout
    )
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        var target = new MemoryTarget();
        using var backups = await TwoChainsAsync(target, layout, cancellationToken);
        backups.Machine.Grant(7);
        backups.Advance(BackupSchedule.IdleInterval);
        var leaseOnly = BackupName.ForManifest(await backups.TakeNextAsync(cancellationToken));
        target.Objects[leaseOnly] = "damaged"u8.ToArray();
        var rejected = await FailAsync(backups);
        Assert.Contains(leaseOnly, rejected, StringComparison.Ordinal);
        Assert.EndsWith("specify revision 4", rejected, StringComparison.Ordinal);
        Assert.Equal("a=3", (await backups.RestoreAsync(new RecoveryTarget.Revision(4), cancellationToken)).Dump());

        backups.Connect(target);
        backups.Advance(BackupSchedule.IdleInterval);
        await backups.TakeNextAsync(cancellationToken);
        Assert.NotNull(
            (await backups.RestoreAsync(new RecoveryTarget.Latest(), cancellationToken)).State.FindLease(new(7))
        );
    }

    /// <summary>Some servers still list objects that were lost or recently deleted.</summary>
    [Theory]
    [InlineData(Layout.Files)]
    [InlineData(Layout.Log)]
    public async Task A_listed_backup_that_does_not_exist_is_reported_unless_it_was_merged(Layout layout)
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        var target = new MemoryTarget();
        using var backups = await TwoChainsAsync(target, layout, cancellationToken);
        for (var i = 1; i < MergePolicy.RunLength; i++)
        {
            backups.Machine.Put("b");
            await backups.TakeNextAsync(cancellationToken);
        }
        var before = new MemoryTarget(target);
        Assert.True(await backups.MergeAsync(cancellationToken));
        foreach (var (name, content) in before.Objects.Where(stored => !target.Objects.ContainsKey(stored.Key)))
        {
            target.Objects[name] = content;
            target.Lost.Add(name);
        }
        Assert.Empty((await new BackupCatalog(target, null).ReadAsync("", cancellationToken)).Unusable);

        backups.Machine.Put("b");
        var last = BackupName.ForManifest(await backups.TakeNextAsync(cancellationToken));
        target.Lost.Add(last);
        Assert.Contains($"{last}: the manifest is listed", await FailAsync(backups), StringComparison.Ordinal);
    }

    /// <summary>
    /// The last backup of the previous history was timestamped by a clock that was set too far ahead.
    /// </summary>
    [Fact]
    public void A_backup_with_a_future_timestamp_does_not_hide_a_later_history()
    {
        var ahead = TestManifests.Incremental(20, 21) with { Points = [new(21, TestManifests.Time(0).AddYears(900))] };
        var later = TestManifests.Full(32, at: 1) with { History = "later", Sequence = 1 };
        var content = new CatalogContent([TestManifests.Full(20), ahead, later], []);
        Assert.Equal(32, RecoveryPlanner.Find(content, null, new RecoveryTarget.Latest()).Until);
        Assert.Equal(21, RecoveryPlanner.Find(content, null, new RecoveryTarget.Revision(21)).Until);
    }

    /// <summary>An older state must never be mistaken for the latest one.</summary>
    [Theory]
    [InlineData(Layout.Files)]
    [InlineData(Layout.Log)]
    [InlineData(Layout.Merged)]
    public async Task A_gap_in_a_backup_chain_is_reported_but_a_full_backup_in_progress_is_not(Layout layout)
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        var target = new MemoryTarget();
        using var backups = await TwoChainsAsync(target, layout, cancellationToken);
        backups.Machine.Put("a", "4");
        await backups.TakeNextAsync(cancellationToken);
        var manifests = (await OldestFirstAsync(backups, cancellationToken)).ConvertAll(BackupName.ForManifest);
        target.Objects.TryRemove(manifests[^2], out var middle);
        var rejected = await FailAsync(backups);
        Assert.Contains("revisions 4 to 4", rejected, StringComparison.Ordinal);
        Assert.EndsWith("specify revision 3", rejected, StringComparison.Ordinal);
        Assert.Equal("a=2", (await backups.RestoreAsync(new RecoveryTarget.Revision(3), cancellationToken)).Dump());
        target.Objects[manifests[^2]] = middle!;

        // The incremental backups of a new history are published before its first full backup.
        var content = await new BackupCatalog(target, null).ReadAsync("", cancellationToken);
        var last = content.Backups.MaxBy(backup => backup.To)!;
        var early = last with { History = "another", From = 7, To = 9, Points = [new(9, last.Time.AddSeconds(2))] };
        var inProgress = content with { Backups = [.. content.Backups, early] };
        Assert.Equal(5, RecoveryPlanner.Find(inProgress, null, new RecoveryTarget.Latest()).Until);
    }

    /// <summary>
    /// After a restore, the location contains the backups of both the previous cluster and the new one.
    /// </summary>
    [Fact]
    public async Task A_restore_does_not_fall_back_to_a_previous_cluster_when_all_newer_backups_are_damaged()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        var target = new MemoryTarget();
        using var backups = await TwoChainsAsync(target, Layout.Log, cancellationToken);
        var other = BackupName.DirectoryOf("00000000000000bb", "0000000000000022");
        target.Objects[$"{other}/backups/{2:d19}-{0:d19}-full-20991127T203400Z-00000001.json"] = "damaged"u8.ToArray();
        Assert.Contains(
            $"--backup-set {BackedUpMachine.Incarnation}",
            await FailAsync(backups),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_restore_does_not_fall_back_to_a_previous_cluster_when_newer_backups_use_another_key()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        var target = new MemoryTarget();
        using var backups = new BackedUpMachine(KeyFiles.Symmetric, target);
        await backups.TakeFullAsync(cancellationToken);
        var (name, content) = target.Objects.Single(stored => BackupName.IsManifest(stored.Key));
        var changed = Encoding
            .UTF8.GetString(content)
            .Replace(
                BackupKey.TryParse(KeyFiles.Symmetric.OwnerFile)!.Id,
                "0123456789abcdef",
                StringComparison.Ordinal
            );
        target.Objects[name.Replace(BackedUpMachine.ClusterId, "00000000000000bb", StringComparison.Ordinal)] =
            Encoding.UTF8.GetBytes(changed);
        var rejected = await Assert.ThrowsAsync<BackupException>(() =>
            backups.RestoreAsync(new RecoveryTarget.Latest(), cancellationToken)
        );
        Assert.Contains($"--backup-set {BackedUpMachine.Incarnation}", rejected.Message, StringComparison.Ordinal);
    }

    /// <summary>
    /// Uses two full backups and three incremental backups. For every combination of damaged backups, the suggested
    /// fallback must be the latest revision that can still be restored.
    /// </summary>
    [Theory]
    [InlineData(Layout.Files)]
    [InlineData(Layout.Log)]
    [InlineData(Layout.Merged)]
    [Tier2]
    public async Task The_latest_intact_recovery_point_is_suggested_when_a_chain_is_damaged(Layout layout)
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        var target = new MemoryTarget();
        using var backups = await TwoChainsAsync(target, layout, cancellationToken);
        foreach (var value in new[] { "4", "5" })
        {
            backups.Machine.Put("a", value);
            await backups.TakeNextAsync(cancellationToken);
        }
        var parts = (await OldestFirstAsync(backups, cancellationToken)).ConvertAll(backup =>
            BackupName.Locate(backup, 0).Name
        );
        for (var damageMask = 1; damageMask < 1 << parts.Count; damageMask++)
        {
            var original = new Dictionary<string, byte[]>(target.Objects, StringComparer.Ordinal);
            foreach (var part in parts.Where((_, i) => ((damageMask >> i) & 1) == 1))
                target.Objects[part] = [.. original[part][..^1], (byte)(original[part][^1] ^ 1)];
            Assert.Equal(await LatestRestorableRevisionAsync(backups), await SuggestedRevisionAsync(backups));
            foreach (var (name, content) in original)
                target.Objects[name] = content;
        }
    }

    /// <summary>
    /// Tries every revision and returns the latest one that can be restored, or <c>null</c> if all of them fail.
    /// </summary>
    static async Task<long?> LatestRestorableRevisionAsync(BackedUpMachine backups)
    {
        for (var revision = backups.Machine.View.Revision.Value; revision > 0; revision--)
        {
            try
            {
                return (
                    await backups.RestoreAsync(
                        new RecoveryTarget.Revision(revision),
                        TestContext.Current.CancellationToken
                    )
                )
                    .View
                    .Revision
                    .Value;
            }
            catch (BackupException)
            {
                // This revision cannot be restored, so try the previous one.
            }
        }
        return null;
    }

    /// <summary>
    /// Returns the last revision of the latest chain, or the suggested fallback revision if that chain is damaged.
    /// </summary>
    static async Task<long?> SuggestedRevisionAsync(BackedUpMachine backups)
    {
        var (reader, content) = (
            new BackupReader(backups.Target, null),
            await new BackupCatalog(backups.Target, null).ReadAsync("", TestContext.Current.CancellationToken)
        );
        var plan = RecoveryPlanner.Find(content, null, new RecoveryTarget.Latest());
        try
        {
            await reader.CheckAsync(plan, TestContext.Current.CancellationToken);
            return plan.Until;
        }
        catch (BackupException e) when (e.BackupId is { } damaged)
        {
            return (
                await FallbackPlan.FindAsync(
                    plan,
                    damaged,
                    content.Backups,
                    reader,
                    TestContext.Current.CancellationToken
                )
            )?.Until;
        }
    }

    static async Task<string> FailAsync(BackedUpMachine backups)
    {
        var failure = await Assert.ThrowsAsync<BackupException>(() =>
            backups.RestoreAsync(new RecoveryTarget.Latest(), TestContext.Current.CancellationToken)
        );
        Assert.Equal(BackupFailure.Damaged, failure.Failure);
        return failure.Message;
    }
}
