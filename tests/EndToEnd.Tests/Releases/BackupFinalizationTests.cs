using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>Backs up a member under writes through an upgrade, its rollback, and its finalization.</summary>
[Soak(Shard.Upgrades)]
public sealed class BackupFinalizationTests : IAsyncDisposable
{
    readonly LoopbackCluster cluster = LoopbackCluster.Create(Product.Store, 1);
    readonly HttpClient http = new();

    static CancellationToken Token => TestContext.Current.CancellationToken;

    MemberProcess Member => cluster[0];

    string KeyFile => Path.Combine(cluster.DirectoryPath, "key");

    string Location => Path.Combine(cluster.DirectoryPath, "backups");

    string[] Source => [$"--location={Location}", $"--encryption-key-file={KeyFile}"];

    [Fact]
    public async Task Backups_continue_without_a_hole_through_a_rollback_and_the_finalization()
    {
        await File.WriteAllTextAsync(KeyFile, RandomNumberGenerator.GetHexString(64), Token);
        await InstallMemberAsync(Binaries.PreviousStore);
        // The incremental backups stay smaller than this value, so their size never causes a full backup.
        await PutAsync(valueBytes: 1 << 20);
        await using var agent = new BackupAgent(Member, Location, Source[1], "--incremental-interval=500ms");
        var released = await WhileWritingAsync(() => MarkAsync(agent));
        var firstFull = (string)(await StatusAsync(agent))["lastFull"]!["id"]!;

        var upgraded = await InstallAsync(Binaries.Store, agent);
        var rolledBack = await InstallAsync(Binaries.PreviousStore, agent);
        Assert.Equal(firstFull, (string?)(await StatusAsync(agent))["lastFull"]?["id"]);
        await AssertRestoresAsync(Binaries.PreviousStore, upgraded, rolledBack);

        var upgradedAgain = await InstallAsync(Binaries.Store, agent);
        var finalizing = await WhileWritingAsync(() => FinalizeAsync(agent));
        var finalized = await WhileWritingAsync(() => MarkAsync(agent));

        var status = await StatusAsync(agent);
        Assert.Empty(status["holes"]!.AsArray());
        Assert.True((DateTimeOffset)status["recoverableFrom"]! <= released.Time, status.ToJsonString());
        await AssertRestoresAsync(Binaries.Store, released, upgraded, rolledBack, upgradedAgain, finalizing, finalized);

        var target = $"--data-dir={cluster.DirectoryPath}/rejected";
        var latest = Shell.Run(Binaries.PreviousStore, ["snapshot", "restore", target, .. Source]);
        Assert.NotEqual(0, latest.ExitCode);
        Assert.Contains($"feature level {FeatureLevels.StreamedBackups}", latest.Error, StringComparison.Ordinal);
        await AssertRestoresAsync(Binaries.PreviousStore, $"{upgradedAgain.Revision}", upgradedAgain.Exactly);
    }

    public ValueTask DisposeAsync()
    {
        http.Dispose();
        return cluster.DisposeAsync();
    }

    /// <summary>Replaces the member, and then the agent while the member receives writes.</summary>
    async Task<Mark> InstallAsync(string program, BackupAgent agent)
    {
        await InstallMemberAsync(program);
        return await WhileWritingAsync(async () =>
        {
            await agent.Process.StopAsync();
            agent.Process.Program = program;
            agent.Process.Start();
            return await MarkAsync(agent);
        });
    }

    async Task InstallMemberAsync(string program)
    {
        if (Member.IsRunning)
            await Member.StopAsync();
        Member.Program = program;
        Member.Start();
        await Member.WaitUntilReadyAsync(Token);
    }

    /// <summary>Returns a write directly after the finalization, once the new level has a full backup.</summary>
    async Task<Mark> FinalizeAsync(BackupAgent agent)
    {
        var former = (string)(await StatusAsync(agent))["lastFull"]!["id"]!;
        string[] finalize = ["upgrade", "finalize", "--yes", $"--endpoints={Member.ClientUrl}"];
        (await Shell.RunAsync(Binaries.Store, finalize, environment: null, Wait.DefaultTimeout)).Succeeded();
        var mark = await MarkAsync(agent);
        await Wait.ForAsync(() => StatusAsync(agent), status => (string?)status["lastFull"]?["id"] != former);
        return mark;
    }

    async Task<Mark> MarkAsync(BackupAgent agent)
    {
        var revision = await PutAsync();
        await agent.WaitUntilBackedUpAsync(revision);
        var time = DateTimeOffset.UtcNow;
        // Times are recorded in milliseconds.
        await Task.Delay(TimeSpan.FromMilliseconds(10), Token);
        var later = await PutAsync();
        await agent.WaitUntilBackedUpAsync(later);
        return new(revision, time, later);
    }

    async Task<Mark> WhileWritingAsync(Func<Task<Mark>> step)
    {
        var running = step();
        while (!running.IsCompleted)
        {
            await PutAsync();
            await Task.Delay(TimeSpan.FromMilliseconds(20), Token);
        }
        return await running;
    }

    async Task AssertRestoresAsync(string program, params Mark[] marks)
    {
        foreach (var mark in marks)
        {
            await AssertRestoresAsync(program, $"{mark.Revision}", mark.Exactly);
            await AssertRestoresAsync(program, $"{mark.Time.UtcDateTime:O}", (mark.Revision, mark.Later - 1));
        }
    }

    /// <summary>Compares a restored member with the original one at the revision of its last write.</summary>
    async Task AssertRestoresAsync(string program, string at, (long From, long To) revisions)
    {
        await using var restored = LoopbackCluster.Create(Product.Store, 1);
        await SnapshotRestore.RunAsync(program, restored, restored[0], $"--at={at}", Source);
        restored[0].Program = program;
        restored[0].Start();
        await restored[0].WaitUntilReadyAsync(Token);

        var pairs = (await ReadAsync(restored[0], revision: 0)).Kvs;
        var revision = pairs.Max(pair => pair.ModRevision);
        Assert.InRange(revision, revisions.From, revisions.To);
        Assert.True(pairs.Equals((await ReadAsync(Member, revision)).Kvs), $"the keys at {at} differ");
    }

    static async Task<RangeResponse> ReadAsync(MemberProcess member, long revision)
    {
        var all = new RangeRequest
        {
            Key = ByteString.CopyFrom(0),
            RangeEnd = ByteString.CopyFrom(0),
            Revision = revision,
        };
        return await new KV.KVClient(member.Channel).RangeAsync(all, cancellationToken: Token);
    }

    /// <summary>Small values share 256 keys, so most writes replace an earlier one.</summary>
    async Task<long> PutAsync(int valueBytes = 32)
    {
        var put = new PutRequest
        {
            Key = ByteString.CopyFromUtf8($"{valueBytes}/{RandomNumberGenerator.GetHexString(2)}"),
            Value = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(valueBytes)),
        };
        return (await new KV.KVClient(Member.Channel).PutAsync(put, cancellationToken: Token)).Header.Revision;
    }

    async Task<JsonNode> StatusAsync(BackupAgent agent) =>
        JsonNode.Parse(await http.GetStringAsync(new Uri($"{agent.Process.ClientUrl}/status"), Token))!;

    /// <summary>A write, a time at which it was backed up, and a write after that time.</summary>
    sealed record Mark(long Revision, DateTimeOffset Time, long Later)
    {
        public (long From, long To) Exactly => (Revision, Revision);
    }
}
