using Store.Backup.Administration;
using Store.Backup.Catalog;
using Store.Backup.Encryption;
using Store.Backup.Format;
using Store.Backup.Restore;
using Xunit;
using static Store.Backup.Tests.TestManifests;

namespace Store.Backup.Tests;

public sealed class RestoredSetTests
{
    const string First = "000000000000000a",
        Second = "000000000000000b",
        Third = "000000000000000c";

    static readonly Manifest[] Original = Daily(First, 0, 10);

    [Theory]
    [InlineData(12, 0)]
    [InlineData(90, 2)]
    public void A_former_set_expires_on_the_timeline_of_its_successor(int today, int expired)
    {
        Assert.Equal(expired, Expired(Daily(First, 9, 10), Daily(Second, 11, today, First)).Count);
    }

    [Fact]
    public void A_former_set_expires_long_after_the_backups_next_to_it_have() =>
        Assert.Equal(Original.Length, Expired(Original, Daily(Second, 11, 360, First)[^40..]).Count);

    [Fact]
    public void A_held_backup_stays()
    {
        var hold = BackupName.ForHold(BackupName.ForManifest(Original[^1]), "safety");
        Assert.Equal([Original[^1]], Original.Except(Expired(Original, Daily(Second, 11, 90, First), hold)));
    }

    [Fact]
    public void A_set_that_another_cluster_may_use_stays()
    {
        var own = Daily(Second, 11, 90, First);
        Assert.Empty(Expired(Daily(First, 0, 12), own));
        Assert.Empty(Expired([.. Original.Select(backup => backup with { ClusterName = "other" })], own));
        Assert.Empty(Expired([.. Original.Select(backup => backup with { FeatureLevel = 1 })], own));
        Assert.Empty(
            Expired([.. Original.Select(backup => backup with { Forks = [new("x", default, IsClone: true)] })], own)
        );
        Assert.Empty(Expired([.. Original, .. Daily(Third, 11, 20, First)], own));
        Assert.Empty(Expired(Daily(Third, 0, 10), own));
    }

    [Theory]
    [InlineData(5, First)]
    [InlineData(12, Second)]
    [InlineData(21, Third)]
    [InlineData(30, Third)]
    public void A_time_selects_its_set_across_restores(int day, string set) =>
        Assert.Equal(set, SetAt(day, [.. Original, .. Daily(Second, 11, 15, First), .. Daily(Third, 20, 22, First)]));

    [Fact]
    public void A_time_does_not_select_among_unrelated_or_concurrent_clusters()
    {
        Assert.Throws<BackupException>(() => SetAt(5, [.. Original, .. Daily(Second, 11, 15)]));
        Assert.Throws<BackupException>(() => SetAt(9, [.. Original, .. Daily(Second, 8, 15, First)]));
        Assert.Throws<BackupException>(() => SetAt(15, [.. Original, .. Daily(Third, 20, 22, First)]));
    }

    [Fact]
    public void A_time_just_after_a_set_does_not_select_it_if_its_successor_was_removed()
    {
        var target = new RecoveryTarget.Time(Original[^1].Time.AddMinutes(1));
        var direct = Daily(Third, 20, 22, First);
        Assert.Equal(First, RecoveryPlanner.Find(new([.. Original, .. direct], []), cluster: null, target).BackupSet);

        var indirect = direct.Select(backup =>
            backup with
            {
                Ancestry = backup.Ancestry! with { Incarnations = [Second, First] },
            }
        );
        Assert.Throws<BackupException>(() =>
            RecoveryPlanner.Find(new([.. Original, .. indirect], []), cluster: null, target)
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_time_in_a_removed_set_selects_no_other_set(bool wasUndone)
    {
        var token = TestContext.Current.CancellationToken;
        using var location = new MemoryTarget();
        var catalog = new BackupCatalog(location, key: null);
        var ended = Original[^1].Time;
        var abandoned = Full(5_000, at: 24 * 10 + 1 / 60.0) with { Incarnation = Second };
        Manifest[] backups = [Original[^1], abandoned, .. wasUndone ? Daily(Third, 20, 20, First) : []];
        foreach (var backup in backups)
            await catalog.PublishAsync(
                backup with
                {
                    FeatureLevel = Protocol.FeatureLevels.First,
                    ClusterName = "orders",
                    Ancestry = null,
                },
                lastPart: default,
                token
            );
        using var guard = new EncryptionGuard(location, hasKey: false, allowsUnencrypted: true);
        await LocationOperations.RunAsync(
            new(guard, Key: null, TimeProvider.System),
            new() { Operation = "expire", BackupSet = Second },
            token
        );
        using var copy = new MemoryTarget { Location = "copy" };
        await new LocationCopier(location, () => copy, _ => { }).RunAsync(token);

        foreach (var target in new[] { location, copy })
        {
            var content = await new BackupCatalog(target, key: null).ReadAsync("", token);
            string Find(string? set, int seconds) =>
                RecoveryPlanner.Find(content, set, new RecoveryTarget.Time(ended.AddSeconds(seconds))).BackupSet;
            Assert.Equal(First, Find(null, 30));
            var error = Assert.Throws<BackupException>(() => Find(null, 90));
            Assert.Contains("has been removed", error.Message, StringComparison.Ordinal);
            Assert.Equal(First, Find(First, 90));
        }
    }

    [Fact]
    public void The_error_for_a_time_before_all_sets_names_the_later_ones()
    {
        var error = Assert.Throws<BackupException>(() => SetAt(-1, [.. Original, .. Daily(Second, 11, 15, First)]));
        Assert.StartsWith($"backup set {First}: no backup was taken", error.Message, StringComparison.Ordinal);
        Assert.Contains($"other sets are {Second}", error.Message, StringComparison.Ordinal);
    }

    static string SetAt(int day, Manifest[] backups) =>
        RecoveryPlanner.Find(new(backups, []), cluster: null, new RecoveryTarget.Time(Time(24 * day))).BackupSet;

    static IReadOnlyList<Manifest> Expired(Manifest[] others, Manifest[] own, params string[] markers) =>
        new FormerSetRetention(new(own, []), own[0].Ancestry, RetentionPolicy.Default, TimeSpan.FromHours(6)).Expired(
            new(others, []) { Markers = markers }
        );

    static Manifest[] Daily(string incarnation, int firstDay, int lastDay, string? former = null) =>
        [
            .. Enumerable
                .Range(firstDay, lastDay - firstDay + 1)
                .Select(day =>
                    Full(100 * day + 1, at: 24 * day, compacted: 100 * day) with
                    {
                        FeatureLevel = Protocol.FeatureLevels.StreamedBackups,
                        Incarnation = incarnation,
                        History = incarnation,
                        Sequence = day - firstDay + 1,
                        Ancestry = former is null ? null : new([former], new(1, 100 * firstDay, Time(24 * firstDay))),
                    }
                ),
        ];
}
