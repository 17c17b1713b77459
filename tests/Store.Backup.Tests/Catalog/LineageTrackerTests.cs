using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Members;
using Xunit;
using static Store.Backup.Tests.TestManifests;

namespace Store.Backup.Tests;

public sealed class LineageTrackerTests
{
    [Fact]
    public async Task Removed_history_does_not_turn_the_current_history_into_a_clone_of_its_predecessor()
    {
        var token = TestContext.Current.CancellationToken;
        await using var cluster = new SimulatedCluster();
        using var member = new SimulatedMember(cluster, id: 1);
        var tracker = new LineageTracker(member);
        List<Manifest> backups = [await WriteAsync("first", sequence: 1), await WriteAsync("second", sequence: 2)];
        Assert.Equal("second", (await RefreshAsync()).History);

        backups.Add(await WriteAsync("second", sequence: 3));
        cluster.Machine.Put("key", "last");
        cluster.Machine.Compact(cluster.Position.Revision);
        var lineage = await RefreshAsync();

        Assert.Null(lineage.History);
        Assert.Empty(lineage.Forks);

        async Task<Manifest> WriteAsync(string history, long sequence)
        {
            cluster.Machine.Put("key", $"{sequence}");
            var head = await ((IMember)member).HeaderAsync(cluster.Position.Revision, withHash: false, token);
            return Full(head!.Revision, at: sequence) with
            {
                History = history,
                Sequence = sequence,
                AppliedIndex = head.AppliedIndex,
                RevisionChecksum = head.Checksum,
            };
        }

        async Task<Lineage> RefreshAsync()
        {
            var status = await member.StatusAsync(token);
            await tracker.RefreshAsync(status, new([.. backups], []), draft: null, token);
            return tracker.In(status.DirectoryPath);
        }
    }
}
