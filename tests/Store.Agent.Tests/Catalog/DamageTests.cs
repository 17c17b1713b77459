using System.Text;
using Store.Agent.Backups;
using Store.Agent.Catalog;
using Store.Agent.Format;
using Store.Agent.Restore;
using Xunit;

namespace Store.Agent.Tests;

/// <summary>Objects that were removed or changed by hand: it is noticed before anything is made of them, and
/// said.</summary>
public sealed class DamageTests
{
    static async Task<BackedUpMachine> TwoChainsAsync(MemoryTarget target, CancellationToken cancelled)
    {
        var backups = new BackedUpMachine(target: target);
        backups.Machine.Put("a", "1");
        await backups.TakeFullAsync(cancelled);
        backups.Machine.Put("a", "2");
        await backups.TakeFullAsync(cancelled);
        backups.Machine.Put("a", "3");
        await backups.TakeNextAsync(cancelled);
        return backups;
    }

    [Fact]
    public async Task A_changed_or_missing_part_is_found_and_named()
    {
        var cancelled = TestContext.Current.CancellationToken;
        var target = new MemoryTarget();
        using var backups = await TwoChainsAsync(target, cancelled);
        foreach (
            var part in target
                .Objects.Keys.Where(name => name.Contains("/parts/", StringComparison.Ordinal))
                .Order(StringComparer.Ordinal)
                .Skip(1)
        )
        {
            var whole = target.Objects[part];
            target.Objects[part] = [.. whole[..^1], (byte)(whole[^1] ^ 1)];
            Assert.Contains(
                $"{part} is damaged: its content was changed",
                await FailAsync(backups),
                StringComparison.Ordinal
            );
            target.Objects[part] = whole[..^1];
            Assert.Contains(
                $"{part} is damaged: it has {whole.Length - 1} of {whole.Length} bytes",
                await FailAsync(backups),
                StringComparison.Ordinal
            );
            target.Objects.TryRemove(part, out _);
            Assert.Contains($"{part} is damaged: it is missing", await FailAsync(backups), StringComparison.Ordinal);
            target.Objects[part] = whole;
        }
        Assert.Equal("a=3", (await backups.RestoreAsync(new RecoveryTarget.Latest(), cancelled)).Dump());
    }

    /// <summary>Long before somebody wants to restore: the agent goes through what there is every few minutes, and
    /// takes what is then missing.</summary>
    [Fact]
    public async Task A_backup_that_has_lost_a_part_counts_as_one_no_longer_and_does_again_when_it_is_back()
    {
        var cancelled = TestContext.Current.CancellationToken;
        var target = new MemoryTarget();
        using var backups = await TwoChainsAsync(target, cancelled);
        Task<int> InspectAsync() =>
            backups.Catalog.CollectGarbageAsync(
                BackedUpMachine.Folder,
                new(TimeSpan.MaxValue, TimeProvider.System),
                cancelled
            );
        async Task<CatalogContent> ReadAsync() => await backups.Catalog.ReadAsync(BackedUpMachine.Folder, cancelled);
        await InspectAsync();
        Assert.Equal((3, 0), ((await ReadAsync()).Backups.Count, (await ReadAsync()).Unusable.Count));

        var newest = RecoveryPlan.Newest((await ReadAsync()).Backups)!.Chain[^1];
        var part = BackupName.OfPart(BackedUpMachine.Folder, newest.Id, 0);
        target.Objects.TryRemove(part, out var content);
        await InspectAsync();
        Assert.Contains(
            $"the object {part} is missing",
            Assert.Single((await ReadAsync()).Unusable).Message,
            StringComparison.Ordinal
        );
        Assert.DoesNotContain(newest, (await ReadAsync()).Backups);
        target.Objects[part] = content![..^1];
        await InspectAsync();
        Assert.Contains(
            $"has {content!.Length - 1} of {content.Length} bytes",
            Assert.Single((await ReadAsync()).Unusable).Message,
            StringComparison.Ordinal
        );

        // The next one goes on from what is left, and holds what was lost.
        backups.Machine.Put("a", "4");
        await backups.TakeNextAsync(cancelled);
        Assert.Equal("a=4", (await backups.RestoreAsync(new RecoveryTarget.Latest(), cancelled)).Dump());
        target.Objects[part] = content;
        await InspectAsync();
        Assert.Equal((4, 0), ((await ReadAsync()).Backups.Count, (await ReadAsync()).Unusable.Count));
    }

    [Fact]
    public async Task A_damaged_manifest_leaves_the_other_backups_and_is_told()
    {
        var cancelled = TestContext.Current.CancellationToken;
        var target = new MemoryTarget();
        using var backups = await TwoChainsAsync(target, cancelled);
        var newest = target.Objects.Keys.Where(BackupName.IsManifest).Order(StringComparer.Ordinal).Last();
        target.Objects[newest] = [.. target.Objects[newest][..^9], .. "damaged\n"u8];
        var content = await new BackupCatalog(target, null).ReadAsync("", cancelled);
        Assert.Contains("the manifest is damaged", Assert.Single(content.Unusable).Message, StringComparison.Ordinal);
        var refused = await FailAsync(backups);
        Assert.Contains("the manifest is damaged", refused, StringComparison.Ordinal);
        Assert.EndsWith("to have that one, ask for revision 3", refused, StringComparison.Ordinal);
        Assert.Equal("a=2", (await backups.RestoreAsync(new RecoveryTarget.Revision(3), cancelled)).Dump());
        // Its parts are not taken for garbage: somebody may want to look at them.
        Assert.Empty(BackupCatalog.Orphans(await target.ListAsync("", cancelled)));
    }

    /// <summary>A user who was deleted last would be back.</summary>
    [Fact]
    public async Task A_damaged_delta_without_a_revision_is_missed_until_a_later_one_is_there()
    {
        var cancelled = TestContext.Current.CancellationToken;
        var target = new MemoryTarget();
        using var backups = await TwoChainsAsync(target, cancelled);
        backups.Machine.Grant(7);
        backups.Advance(BackupSchedule.QuietInterval);
        var quiet = BackupName.Of(await backups.TakeNextAsync(cancelled));
        target.Objects[quiet] = "damaged"u8.ToArray();
        var refused = await FailAsync(backups);
        Assert.Contains(quiet, refused, StringComparison.Ordinal);
        Assert.EndsWith("to have that one, ask for revision 4", refused, StringComparison.Ordinal);
        Assert.Equal("a=3", (await backups.RestoreAsync(new RecoveryTarget.Revision(4), cancelled)).Dump());

        backups.Connect(target);
        backups.Advance(BackupSchedule.QuietInterval);
        await backups.TakeNextAsync(cancelled);
        Assert.NotNull((await backups.RestoreAsync(new RecoveryTarget.Latest(), cancelled)).State.FindLease(new(7)));
    }

    /// <summary>Some servers list what they have lost, and some what was removed a moment ago.</summary>
    [Fact]
    public async Task A_backup_that_is_listed_and_not_there_is_missed_unless_it_was_merged()
    {
        var cancelled = TestContext.Current.CancellationToken;
        var target = new MemoryTarget();
        using var backups = await TwoChainsAsync(target, cancelled);
        for (var i = 1; i < MergePolicy.RunLength; i++)
        {
            backups.Machine.Put("b");
            await backups.TakeNextAsync(cancelled);
        }
        var before = new MemoryTarget(target);
        Assert.True(await backups.MergeAsync(cancelled));
        foreach (var (name, content) in before.Objects.Where(stored => !target.Objects.ContainsKey(stored.Key)))
        {
            target.Objects[name] = content;
            target.Lost.Add(name);
        }
        Assert.Empty((await new BackupCatalog(target, null).ReadAsync("", cancelled)).Unusable);

        backups.Machine.Put("b");
        var last = BackupName.Of(await backups.TakeNextAsync(cancelled));
        target.Lost.Add(last);
        Assert.Contains(
            $"{last}: it is listed, but it is not there",
            await FailAsync(backups),
            StringComparison.Ordinal
        );
    }

    /// <summary>The clock was ahead that dated the last backup of the history before.</summary>
    [Fact]
    public void A_backup_of_a_time_still_to_come_does_not_hide_the_history_that_came_after_it()
    {
        var ahead = ManifestOf.Delta(20, 21) with { Points = [new(21, ManifestOf.Time(0).AddYears(900))] };
        var later = ManifestOf.Full(32, at: 1) with { History = "later", Sequence = 1 };
        var content = new CatalogContent([ManifestOf.Full(20), ahead, later], []);
        Assert.Equal(32, RecoveryPlanner.Find(content, null, new RecoveryTarget.Latest()).Until);
        Assert.Equal(21, RecoveryPlanner.Find(content, null, new RecoveryTarget.Revision(21)).Until);
    }

    /// <summary>Nobody is to take an older state for the latest.</summary>
    [Fact]
    public async Task A_delta_that_was_deleted_from_the_middle_is_missed_and_a_full_backup_under_way_is_not()
    {
        var cancelled = TestContext.Current.CancellationToken;
        var target = new MemoryTarget();
        using var backups = await TwoChainsAsync(target, cancelled);
        backups.Machine.Put("a", "4");
        await backups.TakeNextAsync(cancelled);
        var manifests = target.Objects.Keys.Where(BackupName.IsManifest).Order(StringComparer.Ordinal).ToList();
        target.Objects.TryRemove(manifests[^2], out var middle);
        var refused = await FailAsync(backups);
        Assert.Contains(
            "those are missing of what was written from revision 4 to 4",
            refused,
            StringComparison.Ordinal
        );
        Assert.EndsWith("to have that one, ask for revision 3", refused, StringComparison.Ordinal);
        Assert.Equal("a=2", (await backups.RestoreAsync(new RecoveryTarget.Revision(3), cancelled)).Dump());
        target.Objects[manifests[^2]] = middle!;

        // Deltas of a new history are there before its first full backup is.
        var content = await new BackupCatalog(target, null).ReadAsync("", cancelled);
        var last = content.Backups.MaxBy(backup => backup.To)!;
        var early = last with { History = "another", From = 7, To = 9, Points = [new(9, last.Time.AddSeconds(2))] };
        var underWay = content with { Backups = [.. content.Backups, early] };
        Assert.Equal(5, RecoveryPlanner.Find(underWay, null, new RecoveryTarget.Latest()).Until);
    }

    /// <summary>After a restore there are the former cluster's backups beside those of the new one.</summary>
    [Fact]
    public async Task A_cluster_whose_backups_are_all_damaged_is_not_passed_over_for_a_former_one()
    {
        var cancelled = TestContext.Current.CancellationToken;
        var target = new MemoryTarget();
        using var backups = await TwoChainsAsync(target, cancelled);
        target.Objects[$"00000000000000bb/backups/{2:d19}-{0:d19}-full-20991127T203400Z-00000001.json"] =
            "damaged"u8.ToArray();
        Assert.Contains(
            $"give --backup-cluster {BackedUpMachine.ClusterId}",
            await FailAsync(backups),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Neither_is_one_whose_backups_name_another_key()
    {
        var cancelled = TestContext.Current.CancellationToken;
        var target = new MemoryTarget();
        using var backups = new BackedUpMachine(KeyFiles.Symmetric, target);
        await backups.TakeFullAsync(cancelled);
        var (name, content) = target.Objects.Single(stored => BackupName.IsManifest(stored.Key));
        var changed = Encoding
            .UTF8.GetString(content)
            .Replace(BackupKey.Of(KeyFiles.Symmetric.OfOwner)!.Id, "0123456789abcdef", StringComparison.Ordinal);
        target.Objects[name.Replace(BackedUpMachine.ClusterId, "00000000000000bb", StringComparison.Ordinal)] =
            Encoding.UTF8.GetBytes(changed);
        var refused = await Assert.ThrowsAsync<BackupException>(() =>
            backups.RestoreAsync(new RecoveryTarget.Latest(), cancelled)
        );
        Assert.Contains(
            $"give --backup-cluster {BackedUpMachine.ClusterId}",
            refused.Message,
            StringComparison.Ordinal
        );
    }

    /// <summary>Full, full, three deltas: whatever of them is damaged, what is offered is the newest that a restore by
    /// revision brings, and nothing newer is.</summary>
    [Fact]
    public async Task In_place_of_a_damaged_chain_the_newest_sound_state_is_offered()
    {
        var cancelled = TestContext.Current.CancellationToken;
        var target = new MemoryTarget();
        using var backups = await TwoChainsAsync(target, cancelled);
        foreach (var value in new[] { "4", "5" })
        {
            backups.Machine.Put("a", value);
            await backups.TakeNextAsync(cancelled);
        }
        var parts = target
            .Objects.Keys.Where(name => name.Contains("/parts/", StringComparison.Ordinal))
            .Order(StringComparer.Ordinal)
            .ToList();
        for (var which = 1; which < 1 << parts.Count; which++)
        {
            var whole = new Dictionary<string, byte[]>(target.Objects, StringComparer.Ordinal);
            foreach (var part in parts.Where((_, i) => ((which >> i) & 1) == 1))
                target.Objects[part] = [.. whole[part][..^1], (byte)(whole[part][^1] ^ 1)];
            Assert.Equal(await NewestAsync(backups), await OfferedAsync(backups));
            foreach (var (name, content) in whole)
                target.Objects[name] = content;
        }
    }

    /// <summary>The newest revision that can be restored, by trying all of them; null for none.</summary>
    static async Task<long?> NewestAsync(BackedUpMachine backups)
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
                // Not this one.
            }
        }
        return null;
    }

    /// <summary>The end of the latest, or what is offered when that is damaged.</summary>
    static async Task<long?> OfferedAsync(BackedUpMachine backups)
    {
        var (reader, content) = (
            new BackupReader(backups.Target, null),
            await new BackupCatalog(backups.Target, null).ReadAsync("", TestContext.Current.CancellationToken)
        );
        var plan = RecoveryPlanner.Find(content, null, new RecoveryTarget.Latest());
        try
        {
            using var unpacked = await UnpackedBackups.OpenAsync(
                plan,
                reader,
                backups.Scratch,
                TestContext.Current.CancellationToken
            );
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
                    backups.Scratch,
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
