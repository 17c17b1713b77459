using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Monitoring;
using Store.Protocol;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>Runs three agents with the default settings in simulated time.</summary>
public sealed class AgentScenarioTests
{
    static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task In_steady_state_an_incremental_backup_is_one_upload_and_no_listing()
    {
        await using var cluster = new SimulatedCluster(keys: KeyFiles.Symmetric);
        await cluster.WriteForAsync(TimeSpan.FromSeconds(20));
        cluster.Bucket.Requests = default;
        await cluster.WriteForAsync(TimeSpan.FromSeconds(30));
        Assert.Equal((15, 0), (cluster.Bucket.Requests.Puts, cluster.Bucket.Requests.Lists));
        Assert.All(cluster.Agents, agent =>
            Assert.True(cluster.Now - agent.Status.RecoverableTo <= TimeSpan.FromSeconds(7))
        );
    }

    [Fact]
    public async Task A_month_of_requests_costs_less_than_ten_dollars_and_a_new_reader_passes_few_delete_markers()
    {
        await using var cluster = new SimulatedCluster(keys: KeyFiles.Symmetric);
        await cluster.WriteForAsync(45 * Minute);
        TestContext.Current.TestOutputHelper!.WriteLine($"{cluster.Bucket.Requests}");
        Assert.InRange(cluster.Bucket.Requests.Cost * (TimeSpan.FromDays(30) / (45 * Minute)), 6, 9.7);
        Assert.Equal(1, cluster.FullSnapshots);

        cluster.Bucket.Requests = default;
        var content = await cluster.ReadAsync();
        Assert.Single(content.Backups, backup => backup.IsAbridged);
        Assert.InRange(cluster.Bucket.Requests.Scanned, 1, 400);
        Assert.InRange(cluster.Bucket.Requests.Gets, 1, 64);
        // This point is not among the boundaries of its backup.
        var (restored, plan) = await cluster.RestoreAsync(new RecoveryTarget.Time(cluster.Now - 30 * Minute));
        Assert.InRange(cluster.Now - 30 * Minute - plan.RecoveryTime, TimeSpan.Zero, TimeSpan.FromSeconds(2));
        Assert.Equal(cluster.Machine.Dump(plan.Until), restored.Dump());
    }

    [Fact]
    public async Task A_new_reader_gets_the_manifests_of_many_backups_with_one_request()
    {
        await using var cluster = new SimulatedCluster(keys: KeyFiles.Symmetric);
        for (var hour = 0; hour < 130; hour++)
        {
            cluster.Machine.Put("key", $"{hour}");
            await cluster.TickAsync(60 * Minute);
        }
        cluster.Bucket.Requests = default;
        Assert.True((await cluster.ReadAsync()).Backups.Count > 80);
        Assert.InRange(cluster.Bucket.Requests.Gets, 1, 40);
    }

    [Theory]
    [InlineData(FeatureLevels.First, true)]
    [InlineData(FeatureLevels.Newest, true)]
    [InlineData(FeatureLevels.Newest, false)]
    public async Task Only_one_agent_takes_a_slow_first_full_backup(uint level, bool isBusy)
    {
        await using var cluster = new SimulatedCluster { FeatureLevel = level, FullDuration = 5 * Minute };
        for (var seconds = 0; seconds < 400; seconds += 4)
        {
            if (isBusy)
                cluster.Machine.Put("key", $"{seconds}");
            await cluster.TickAsync(TimeSpan.FromSeconds(4));
        }
        Assert.Equal(1, cluster.FullSnapshots);
        Assert.Equal(cluster.Machine.Dump(), (await cluster.RestoreAsync(new RecoveryTarget.Latest())).State.Dump());
    }

    [Theory]
    [InlineData(FeatureLevels.First)]
    [InlineData(FeatureLevels.Newest)]
    public async Task An_agent_that_takes_over_keeps_the_interval_until_the_first_one_returns(uint level)
    {
        await using var cluster = new SimulatedCluster { FeatureLevel = level };
        await cluster.WriteForAsync(TimeSpan.FromSeconds(10));
        cluster.Agents[0].Connection.Dispose();
        await cluster.WriteForAsync(TimeSpan.FromSeconds(30));
        for (var seconds = 0; seconds < 20; seconds++)
        {
            await cluster.WriteForAsync(TimeSpan.FromSeconds(1));
            Assert.True(cluster.Now - cluster.Agents[1].Status.RecoverableTo <= TimeSpan.FromSeconds(2));
        }
        Assert.True(cluster.Agents[1].Status.Active);

        await cluster.RestartAsync(0);
        await cluster.WriteForAsync(TimeSpan.FromSeconds(10));
        Assert.Equal([true, false, false], cluster.Agents.Select(agent => agent.Status.Active));
        Assert.Equal(1, cluster.FullSnapshots);
    }

    [Fact]
    public async Task Backups_work_without_conditional_writes_and_never_replace_an_object()
    {
        await using var cluster = new SimulatedCluster(bucket: clock => new(clock) { HasConditionalWrites = false });
        await cluster.WriteForAsync(Minute);
        var content = await cluster.ReadAsync();
        Assert.DoesNotContain(content.Backups, backup => backup.Placement == Placement.Slot);
        Assert.InRange(
            RecoveryPlan.Newest(content.Backups)!.Until,
            cluster.Position.Revision - 2,
            cluster.Position.Revision
        );
        Assert.Equal(1, cluster.FullSnapshots);
    }

    [Fact]
    public async Task Merges_complete_under_a_write_once_policy_and_their_sources_are_deleted_when_it_allows()
    {
        await using var cluster = new SimulatedCluster(bucket: clock => new(clock) { LockPeriod = 120 * Minute });
        await cluster.WriteForAsync(5 * Minute);
        Assert.InRange((await cluster.ReadAsync()).Backups.Count(backup => backup.Level == 1), 3, 4);
        Assert.All(cluster.Agents, agent => Assert.Null(agent.Status.LastFailure));
        for (var hour = 0; hour < 12; hour++)
            await cluster.TickAsync(60 * Minute);
        Assert.DoesNotContain(cluster.Bucket.Objects, stored => LogName.Parse(stored.Name) is not null);
        Assert.Equal(cluster.Machine.Dump(), (await cluster.RestoreAsync(new RecoveryTarget.Latest())).State.Dump());
    }

    [Fact]
    public async Task Backups_continue_into_the_new_format_without_a_gap()
    {
        await using var cluster = new SimulatedCluster(keys: KeyFiles.Symmetric) { FeatureLevel = FeatureLevels.First };
        await cluster.WriteForAsync(TimeSpan.FromSeconds(9));
        Assert.All(cluster.Bucket.Objects, stored =>
            Assert.DoesNotContain("/log/", stored.Name, StringComparison.Ordinal)
        );
        (cluster.FeatureLevel, cluster.FullDuration) = (FeatureLevels.Newest, TimeSpan.FromSeconds(6));
        await cluster.WriteForAsync(TimeSpan.FromSeconds(12));

        var backups = (await cluster.ReadAsync()).Backups;
        Assert.Single(RecoveryWindow.FindAll(backups));
        Assert.Single(backups, backup => backup is { IsFull: true, IsStreamed: true });
        for (var revision = 2; revision <= RecoveryPlan.Newest(backups)!.Until; revision++)
            Assert.Equal(
                cluster.Machine.Dump(revision),
                (await cluster.RestoreAsync(new RecoveryTarget.Revision(revision))).State.Dump()
            );
    }

    [Fact]
    public async Task The_set_from_before_a_restore_is_removed_once_it_has_expired()
    {
        await using var cluster = new SimulatedCluster();
        await cluster.WriteForAsync(TimeSpan.FromSeconds(5));
        var former = (await cluster.ReadAsync()).Backups[0].DirectoryPath;
        await cluster.BeginIncarnationAsync();

        await BackUpAsync(days: 4);
        Assert.Contains((await cluster.ReadAsync()).Backups, backup => backup.DirectoryPath == former);
        await BackUpAsync(days: 45);
        Assert.DoesNotContain(cluster.Bucket.Objects, stored =>
            stored.Name.StartsWith(former, StringComparison.Ordinal)
        );
        Assert.Equal(cluster.Machine.Dump(), (await cluster.RestoreAsync(new RecoveryTarget.Latest())).State.Dump());

        async Task BackUpAsync(int days)
        {
            for (var day = 0; day < days; day++)
            {
                cluster.Machine.Put("key", $"{day}");
                await cluster.TickAsync(TimeSpan.FromDays(1));
            }
        }
    }

    [Fact]
    public async Task An_emptied_location_gets_a_full_backup_within_a_minute()
    {
        await using var cluster = new SimulatedCluster();
        await cluster.WriteForAsync(TimeSpan.FromSeconds(10));
        foreach (var stored in cluster.Bucket.Objects)
            await cluster.Bucket.Connect().DeleteAsync(stored.Name, TestContext.Current.CancellationToken);
        await cluster.WriteForAsync(TimeSpan.FromSeconds(35));
        Assert.EndsWith("have disappeared", cluster.Agents[0].Status.LastFailure?.Message, StringComparison.Ordinal);
        var (restored, plan) = await cluster.RestoreAsync(new RecoveryTarget.Latest());
        Assert.InRange(plan.Until, cluster.Position.Revision - 2, cluster.Position.Revision);
        Assert.Equal(cluster.Machine.Dump(plan.Until), restored.Dump());
    }

    [Fact]
    public async Task The_standbys_of_an_idle_cluster_report_a_requested_backup_within_seconds()
    {
        await using var cluster = new SimulatedCluster();
        await cluster.WriteForAsync(TimeSpan.FromSeconds(10));
        await cluster.TickAsync(Minute);
        var last = cluster.Agents[0].Status.LastFull!.Id;
        cluster.Agents.ForEach(agent => agent.State.RequestFull(last, cluster.Now, "safety"));
        for (var seconds = 0; seconds < 7; seconds++)
            await cluster.TickAsync(TimeSpan.FromSeconds(1));
        Assert.All(cluster.Agents, agent => Assert.Equal("safety", Assert.Single(agent.Status.Holds).Name));
    }

    [Fact]
    public async Task A_standby_takes_and_keeps_a_backup_that_was_requested_only_from_it()
    {
        await using var cluster = new SimulatedCluster();
        await cluster.WriteForAsync(TimeSpan.FromSeconds(10));
        var standby = cluster.Agents[2];
        var last = standby.Status.LastFull!.Id;
        new AgentState { Second = standby.State }.RequestSecondFull("manual", cluster.Now);
        await cluster.WriteForAsync(TimeSpan.FromSeconds(3));
        Assert.NotEqual(last, Assert.Single(standby.Status.Holds).Backup.Id);
        Assert.Equal((2, false), (cluster.FullSnapshots, standby.Status.Active));
    }

    [Fact]
    public async Task A_requested_backup_is_kept_until_it_is_released()
    {
        await using var cluster = new SimulatedCluster();
        await cluster.WriteForAsync(TimeSpan.FromSeconds(3));
        var agent = cluster.Agents[0];
        foreach (var hold in new[] { null, "before-upgrade", null, null, null })
        {
            agent.State.RequestFull(agent.Status.LastFull!.Id, cluster.Now, hold);
            await cluster.WriteForAsync(TimeSpan.FromSeconds(3));
        }
        await cluster.WriteForAsync(Minute);
        var kept = Assert.Single(agent.Status.Holds);
        Assert.Equal(("before-upgrade", 4), (kept.Name, agent.Status.FullBackups));

        cluster.Agents[2].State.Request(requests => requests.WithRelease("before-upgrade"));
        await cluster.WriteForAsync(6 * Minute);
        Assert.DoesNotContain((await cluster.ReadAsync()).Backups, backup => backup.Id == kept.Backup.Id);
    }
}
