using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Restore;
using Xunit;
using static Store.Backup.Tests.TestManifests;

namespace Store.Backup.Tests;

[Tier2]
public sealed class AbridgedManifestTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 0)]
    [InlineData(3, 0)]
    [InlineData(4, -20)]
    [InlineData(5, 600)]
    public async Task Every_time_and_revision_has_the_same_plan_as_with_the_whole_manifests(int seed, int jumpSeconds)
    {
        var whole = new CatalogContent(Generate(new(seed), jumpSeconds), []);
        var catalog = new BackupCatalog(new MemoryTarget(), key: null);
        foreach (var backup in whole.Backups)
            await catalog.PublishAsync(backup, lastPart: default, Token);
        var abridged = await catalog.ReadAsync("", Token);
        Assert.Equal(4, abridged.Backups.Count(backup => backup.IsAbridged));

        var targets = whole
            .Backups.SelectMany(backup => backup.Points)
            .SelectMany(point =>
                new RecoveryTarget[]
                {
                    new RecoveryTarget.Time(point.Time),
                    new RecoveryTarget.Time(point.Time.AddSeconds(1)),
                    new RecoveryTarget.Revision(point.Revision - 1),
                    new RecoveryTarget.Revision(point.Revision),
                    new RecoveryTarget.Revision(point.Revision) { AsOf = point.Time },
                }
            );
        foreach (var target in targets.Append(new RecoveryTarget.Latest()))
            Assert.Equal(
                (target, Describe(whole, target)),
                (target, Describe(await catalog.ExpandAsync(abridged, target, Token), target))
            );
    }

    static string Describe(CatalogContent content, RecoveryTarget target)
    {
        try
        {
            var plan = RecoveryPlanner.Find(content, cluster: null, target);
            return $"{plan.PointFlags} {plan.State.Position} {plan.RecoveryTime:O} {plan.IsExact} "
                + string.Join(' ', plan.Chain.Select(backup => backup.Id));
        }
        catch (BackupException e)
        {
            return e.Message;
        }
    }

    /// <summary>Returns four merged backups, with full backups among their states, and one jump of the clock.</summary>
    static List<Manifest> Generate(Random random, int jumpSeconds)
    {
        List<Manifest> backups = [Streamed(Full(10))];
        var point = new RecoveryPoint(10, Time(0)) { AppliedIndex = 10 };
        for (var merged = 0; merged < 4; merged++)
        {
            var start = point;
            List<RecoveryPoint> points = [];
            for (var i = 0; i < 10; i++)
            {
                var jump = (merged, i) == (2, 5) ? jumpSeconds : 0;
                point = new(
                    point.Revision + random.Next(3),
                    point.Time.AddSeconds(jump + (random.Next(9) == 0 ? 400 : 2))
                )
                {
                    AppliedIndex = point.AppliedIndex + 3,
                    OffsetMs = point.OffsetMs + jump * 1000,
                };
                points.Add(point);
                if (random.Next(15) == 0)
                    backups.Add(At(Streamed(Full(point.Revision)), [point]) with { Previous = point.Revision });
            }
            var incremental = Streamed(Incremental(start.Revision, point.Revision, level: 2));
            backups.Add(At(incremental, points) with { FromIndex = start.AppliedIndex });
        }
        return backups;

        Manifest At(Manifest backup, List<RecoveryPoint> points) =>
            backup with
            {
                Id = BackupName.NewId(points[^1].Time, (uint)backups.Count),
                AppliedIndex = points[^1].AppliedIndex!.Value,
                Points = [.. points],
            };
    }
}
