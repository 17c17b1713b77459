using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Restore;
using Xunit;

namespace Store.Backup.Tests;

public sealed class BackupSetTests
{
    [Fact]
    public void A_name_selects_the_latest_set_of_that_cluster() =>
        Assert.Equal(
            20,
            Find(
                Set("orders", day: 1, revision: 10),
                Set("orders", day: 2, revision: 20),
                Set("carts", day: 3, revision: 30)
            )
        );

    [Fact]
    public void A_later_set_that_was_not_restored_from_an_earlier_one_is_not_selected_automatically() =>
        Assert.Throws<BackupException>(() =>
            Find(Set("orders", day: 1, revision: 10), Set("orders", day: 2, revision: 1))
        );

    static long Find(params Manifest[] backups) =>
        RecoveryPlanner.FindByName(new(backups, Unusable: []), "orders", new RecoveryTarget.Latest()).Until;

    static Manifest Set(string name, int day, long revision) =>
        TestManifests.Full(revision) with
        {
            ClusterName = name,
            Incarnation = $"{day:x16}",
            Points = [new(revision, DateTimeOffset.UnixEpoch.AddDays(day))],
        };
}
