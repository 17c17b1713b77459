using Store.Backup.Catalog;
using Store.Backup.Restore;
using Xunit;

namespace Store.Backup.Tests;

public sealed class SharedBucketTests
{
    [Fact]
    public void A_restore_from_a_shared_bucket_lists_the_clusters_if_none_is_selected()
    {
        var content = new CatalogContent(
            [
                TestManifests.Full(5) with
                {
                    ClusterId = "cafe",
                    Incarnation = "1111",
                },
                TestManifests.Full(9, at: 1) with
                {
                    ClusterId = "beef",
                    Incarnation = "2222",
                },
            ],
            []
        );
        var rejected = Assert.Throws<BackupException>(() =>
            RecoveryPlanner.Find(content, null, new RecoveryTarget.Latest())
        );
        Assert.Contains(
            "2222 (last backed up 2026-11-23T01:30:00Z, revision 9), 1111 (",
            rejected.Message,
            StringComparison.Ordinal
        );
        Assert.Equal(5, RecoveryPlanner.Find(content, "cafe", new RecoveryTarget.Latest()).Until);
    }

    [Fact]
    public void Clusters_with_the_same_ID_are_identified_by_their_incarnations()
    {
        var content = new CatalogContent(
            [
                TestManifests.Full(5) with
                {
                    ClusterId = "cafe",
                    Incarnation = "1111",
                },
                TestManifests.Full(9, at: 1) with
                {
                    ClusterId = "cafe",
                    Incarnation = "2222",
                },
            ],
            []
        );
        foreach (var named in new[] { null, "cafe" })
            Assert.Contains(
                "2222 (last backed up 2026-11-23T01:30:00Z, revision 9), 1111 (",
                Assert
                    .Throws<BackupException>(() => RecoveryPlanner.Find(content, named, new RecoveryTarget.Latest()))
                    .Message,
                StringComparison.Ordinal
            );
        Assert.Equal(5, RecoveryPlanner.Find(content, "1111", new RecoveryTarget.Latest()).Until);
    }
}
