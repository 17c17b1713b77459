using Store.Backup.Targets;
using Xunit;

namespace Store.Backup.Tests;

public sealed class VersionHistoryTests
{
    [Theory]
    [InlineData(10, null)]
    [InlineData(11, "first")]
    [InlineData(20, "first")]
    [InlineData(21, null)]
    [InlineData(31, "second")]
    public void The_state_at_a_time_results_from_what_happened_before_it_in_any_order(int second, string? expected)
    {
        ObjectVersion[] versions =
        [
            Version("second", 30) with
            {
                IsLatest = true,
            },
            Version("first", 10),
            Version("marker", 20) with
            {
                IsDeleteMarker = true,
            },
        ];
        for (var start = 0; start < versions.Length; start++)
        {
            var history = HistoryAt(second, [.. versions[start..], .. versions[..start]]);
            Assert.Equal(expected, history.Current?.Id);
            Assert.Equal((At(10), At(20)), history.Hidden);
        }
    }

    [Fact]
    public void Among_versions_of_one_second_the_first_in_the_listing_is_the_newest() =>
        Assert.Equal("newer", HistoryAt(11, Version("newer", 10), Version("older", 10)).Current?.Id);

    [Fact]
    public void A_version_can_end_without_a_delete_marker()
    {
        var version = Version("only", 10) with { Ended = At(20) };
        Assert.Equal(version, HistoryAt(20, version).Current);
        Assert.Null(HistoryAt(21, version).Current);
    }

    [Fact]
    public void The_suggested_time_follows_the_last_backup_while_a_manifest_is_current()
    {
        HiddenBackups.Lifetime manifest = new(IsManifest: true, At(10), At(100));
        Assert.Equal(At(51), HiddenBackups.ChooseTime([manifest, new(IsManifest: false, At(50.5), At(101))]));
        Assert.Equal(At(11), HiddenBackups.ChooseTime([manifest, new(IsManifest: false, At(200), At(300))]));
        Assert.Equal(At(10).AddMilliseconds(1), HiddenBackups.ChooseTime([manifest with { Until = At(10.5) }]));
        Assert.Null(HiddenBackups.ChooseTime([manifest with { IsManifest = false }]));
    }

    [Theory]
    [InlineData(400, 1)]
    [InlineData(801, 1)]
    [InlineData(1_300_000, 1)]
    [InlineData(1_300_000, 977)]
    public async Task The_newest_of_many_backups_is_found_with_few_listings(int count, long revisionsEach)
    {
        string NameOf(long index) => $"{1_000_000_000 + index * revisionsEach:D19}-backup";
        var seen = new List<string>();
        var probes = 0;
        await HiddenBackups.SeekEndAsync(after =>
        {
            probes++;
            var (low, high) = (0, count);
            while (low < high)
            {
                var middle = (low + high) / 2;
                (low, high) = string.CompareOrdinal(NameOf(middle), after) > 0 ? (low, middle) : (middle + 1, high);
            }
            var names = Enumerable
                .Range(low, Math.Min(count - low, HiddenBackups.ProbeNames))
                .Select(index => NameOf(index))
                .ToList();
            seen.AddRange(names);
            return Task.FromResult(names);
        });
        Assert.Equal(NameOf(count - 1), seen[^1]);
        Assert.InRange(probes, 1, 50);
    }

    static DateTimeOffset At(double second) => DateTimeOffset.UnixEpoch.AddSeconds(second);

    static ObjectVersion Version(string id, int second) => new("name", id, Bytes: 1, At(second), IsLatest: false);

    static VersionHistory HistoryAt(int second, params ObjectVersion[] versions)
    {
        var history = new VersionHistory(At(second));
        foreach (var version in versions)
            history.Add(version);
        return history;
    }
}
