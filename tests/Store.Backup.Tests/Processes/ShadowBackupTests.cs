using System.Text.Json.Nodes;
using Store.Protocol.Replication;
using Xunit;

namespace Store.Backup.Tests;

[Tier2]
public sealed class ShadowBackupTests : IDisposable
{
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("shadow-backups-");

    static CancellationToken Token => TestContext.Current.CancellationToken;

    string Location => directory.CreateSubdirectory("backups").FullName;

    [Fact]
    public async Task After_a_gap_the_older_history_is_read_from_the_backups()
    {
        await using var shadow = await LoopbackShadow.CreateAsync();
        await shadow.StartAsync();
        await using var agent = StartAgent(shadow);
        await agent.WaitForRevisionAsync(await shadow.PutAsync("key", "backed up in full"), Token);
        var before = await shadow.PutAsync("key", "before the gap");
        await agent.WaitForRevisionAsync(before, Token);

        shadow.Partition();
        await shadow.PutAsync("key", "in the gap");
        var compacted = await shadow.PutAsync("key", "at the compaction");
        await shadow.CompactAsync(compacted);
        shadow.Heal();
        await shadow.UntilCurrentAsync();
        await agent.WaitForRevisionAsync(await shadow.PutAsync("key", "after the gap"), Token);

        await shadow.RequireEqualAsync();
        var status = (await shadow.RunAsync("standby status")).Succeeded().Output;
        Assert.Contains($"between revisions {before} and {compacted}", status);
        var history = await shadow.RunAsync("history key --since 1h");
        TestContext.Current.TestOutputHelper!.WriteLine($"{status}{history}");
        Assert.Contains($"revisions {before + 1} to {compacted} are in no backup", history.Succeeded().Error);
        Assert.Contains("before the gap", (await shadow.RunAsync($"show key --at {before}")).Succeeded().Output);
        Assert.NotEqual(0, (await shadow.RunAsync($"show key --at {before + 1}")).ExitCode);
        Assert.Single(await BackupSetsAsync());
        var hole = Assert.Single((await agent.StatusAsync(Token)).GetProperty("holes").EnumerateArray());
        Assert.Equal(before + 1, hole.GetProperty("firstRevision").GetInt64());
    }

    [Fact]
    [Soak(Shard.Backups)]
    public async Task Each_restore_of_etcd_starts_a_backup_set_and_the_earlier_ones_can_be_exported()
    {
        await using var shadow = await LoopbackShadow.CreateAsync();
        await shadow.StartAsync();
        await using var agent = StartAgent(shadow);
        var wanted = await shadow.PutAsync("wanted");
        await agent.WaitForRevisionAsync(wanted, Token);
        await shadow.PutAsync("mistake");
        await shadow.UntilCurrentAsync();
        var original = Assert.Single(await BackupSetsAsync());

        await shadow.RestoreEtcdAsync(snapshot: null);
        await RequireTimelinesAsync(2);
        var file = Path.Combine(directory.FullName, "export.db");
        var future = $"--at={DateTime.UtcNow.AddHours(2):s}Z";
        var ambiguous = Shell.Run(Binaries.Store, "snapshot", "export", file, $"--location={Location}", future).Error;
        Assert.Contains("--backup-set", ambiguous);
        Assert.Contains("--at is in the future", ambiguous);
        Shell
            .Run(
                Binaries.Store,
                "snapshot",
                "export",
                file,
                $"--location={Location}",
                $"--backup-set={original}",
                $"--at={wanted}"
            )
            .Succeeded();

        await shadow.RestoreEtcdAsync(file);
        await RequireTimelinesAsync(3);
        var restored = await LoopbackShadow.ReadAsync(shadow.Member);
        Assert.Equal(["first", "wanted"], restored.Kvs.Select(pair => pair.Key.ToStringUtf8()));

        await shadow.RestoreEtcdAsync(await shadow.SaveEtcdAsync(), "--initial-cluster-token=another");
        await RequireTimelinesAsync(4);

        async Task RequireTimelinesAsync(int count)
        {
            await shadow.UntilAsync(status => status.Epochs.Count == count);
            Assert.Equal(EpochCause.NewTimeline, (await shadow.RequireEqualAsync()).Epochs[^1].Cause);
            await Wait.ForAsync(BackupSetsAsync, sets => sets.Count == count);
        }
    }

    [Fact]
    [Soak(Shard.Backups)]
    public async Task The_recovery_window_ends_when_the_shadow_loses_etcd()
    {
        await using var shadow = await LoopbackShadow.CreateAsync();
        await shadow.StartAsync();
        var last = await shadow.PutAsync("before the outage");
        await shadow.UntilCurrentAsync();
        shadow.Etcd[0].Kill();
        var lost = DateTimeOffset.UtcNow;
        await shadow.UntilProblemAsync(ProblemReason.SourceUnreachable);

        await using var agent = StartAgent(shadow);
        await agent.WaitForRevisionAsync(last, Token);

        Assert.InRange(await RecoverableToAsync(), lost.AddMinutes(-1), lost);
        Assert.Contains("may have lacked the writes since", Export("latest.db"));
        Assert.Contains($"revision {last - 1}, which was written before", Export("earlier.db", $"--at={last - 1}"));

        shadow.StartEtcd(shadow.Etcd[0]);
        await shadow.Etcd.WaitUntilReadyAsync(Token);
        await agent.WaitForRevisionAsync(await shadow.PutAsync("after the outage"), Token);
        Assert.InRange(await RecoverableToAsync(), lost, DateTimeOffset.UtcNow);

        async Task<DateTimeOffset> RecoverableToAsync() =>
            (await agent.StatusAsync(Token)).GetProperty("recoverableTo").GetDateTimeOffset();

        string Export(string name, params string[] flags)
        {
            string[] command = ["snapshot", "export", Path.Combine(directory.FullName, name)];
            return Shell.Run(Binaries.Store, [.. command, $"--location={Location}", .. flags]).Succeeded().Output;
        }
    }

    public void Dispose() => directory.Delete(recursive: true);

    AgentUnderTest StartAgent(LoopbackShadow shadow) =>
        new(shadow.Member.ClientUrl, Location, Path.Combine(directory.FullName, "scratch"));

    async Task<List<string>> BackupSetsAsync()
    {
        string[] arguments = ["backup-sets", $"--location={Location}", "-o", "json"];
        var listed = (await Shell.RunAsync(Binaries.Store, arguments, null, Wait.DefaultTimeout)).Succeeded();
        return [.. JsonNode.Parse(listed.Output)!.AsArray().Select(set => $"{set!["id"]}")];
    }
}
