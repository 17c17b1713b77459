using Store.State.Mvcc;
using Xunit;

namespace Store.State.Tests;

public sealed class ClockRevisionsTests
{
    const long MaxSafeInteger = 1L << 53;

    static long Ms(int year) => new DateTimeOffset(year, 6, 1, 0, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds();

    static long Restore(long revision, long nowMs) =>
        ClockRevisions.Above(revision + ClockRevisions.BumpFor(revision), nowMs);

    /// <summary>Each cluster serves 100,000 writes a second, and is restored from any earlier backup.</summary>
    [Fact]
    public void Each_restore_starts_above_all_earlier_clusters_whichever_backup_it_reads()
    {
        var random = new Random(1);
        List<long> backups = [2];
        var (nowMs, highest) = (Ms(2027), 2L);
        for (var i = 0; i < 10_000; i++)
        {
            var start = Restore(backups[random.Next(backups.Count)], nowMs);
            Assert.InRange(start, highest + 2, RevisionLimits.DefaultMaxSource);
            var servedMs = random.Next(1_200, 60_000);
            (nowMs, highest) = (nowMs + servedMs, start + servedMs * 100L);
            backups.Add(random.NextInt64(start, highest));
        }
    }

    [Theory]
    [InlineData(1970)]
    [InlineData(2024)]
    [InlineData(2026)]
    [InlineData(2099)]
    [InlineData(9999)]
    public void A_wrong_clock_still_separates_restores_and_wastes_few_revisions(int year)
    {
        var backup = Restore(2, Ms(2027));
        var first = Restore(backup, Ms(year));
        Assert.InRange(first, backup + ClockRevisions.Bump, backup + RevisionLimits.DefaultMaxSource / 50);
        Assert.Equal(first + 10_000, Restore(backup, Ms(year) + 1_000));
    }

    [Fact]
    public void No_clock_takes_a_new_cluster_beyond_what_JSON_and_tenant_imports_accept() =>
        Assert.All(Enumerable.Range(1, 9999), year =>
            Assert.InRange(Restore(2, Ms(year)), ClockRevisions.Bump, RevisionLimits.DefaultMaxSource)
        );

    [Fact]
    public void Data_that_is_far_ahead_of_the_clock_survives_a_thousand_generations()
    {
        var revision = RevisionLimits.DefaultMaxSource;
        for (var i = 0; i < 1_000; i++)
        {
            var next = Restore(revision, Ms(2027) + i);
            Assert.InRange(next, revision + ClockRevisions.Bump, MaxSafeInteger);
            revision = next;
        }
    }
}
