using System.Text.Json;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>Starts a second member on a copy of a data directory, with an agent that uses the same location.</summary>
[Tier2]
public sealed class ClonedMemberTests : IDisposable
{
    static readonly ByteString Key = ByteString.CopyFromUtf8("key");

    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("agent-clone-");

    static CancellationToken Token => TestContext.Current.CancellationToken;

    string Location => directory.CreateSubdirectory("backups").FullName;

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public async Task A_clone_does_not_replace_the_backups_of_production(bool isForced, bool writesFirst)
    {
        await using var production = Member("production");
        await using var clone = Member("clone");
        await using var agent = StartAgent(production);
        var shared = await CopyAsync(production, agent, clone);
        production.Start();
        clone.Start(isForced ? ["--force-new-cluster"] : []);
        if (!writesFirst)
            await agent.WaitForRevisionAsync(await PutAsync(production, "production", count: 5), Token);
        await using var cloneAgent = StartAgent(clone);
        await cloneAgent.WaitForRevisionAsync(await PutAsync(clone, "clone", count: 3), Token);

        var revisions = await Task.WhenAll(PutAsync(production, "production", 2), PutAsync(clone, "clone", 9));
        var sets = await Task.WhenAll(SetOfAsync(agent, revisions[0]), SetOfAsync(cloneAgent, revisions[1]));

        var listed = Shell.Run(Binaries.Store, "backup-sets", $"--location={Location}", "-o", "json").Succeeded();
        Assert.Equivalent(
            sets.Zip(revisions, (set, revision) => $"{set} {revision}"),
            JsonElement
                .Parse(listed.Output)
                .EnumerateArray()
                .Select(set => $"{set.GetProperty("id")} {set.GetProperty("revision")}"),
            strict: true
        );
        await using var restored = LoopbackCluster.Create(Product.Store, 1);
        var rejected = await RestoreCommand.RunAsync(Location, restored);
        Assert.NotEqual(0, rejected.ExitCode);
        Assert.All(sets, set => Assert.Contains(set, rejected.Error, StringComparison.Ordinal));
        Assert.Equal("production", await RestoreAsync($"--backup-set={sets[0]}"));
        Assert.Equal("clone", await RestoreAsync($"--backup-set={sets[1]}"));
        (
            await RestoreCommand.RunAsync(Location, restored, "--dry-run", $"--backup-set={sets[0]}", $"--at={shared}")
        ).Succeeded();
    }

    [Fact]
    [Soak(Shard.Backups)]
    public async Task A_recovered_member_continues_the_backup_set()
    {
        await using var lost = Member("lost");
        await using var recovered = Member("recovered");
        long shared;
        await using (var former = StartAgent(lost))
            shared = await CopyAsync(lost, former, recovered);
        recovered.Start("--force-new-cluster");
        await using var agent = StartAgent(recovered);
        await agent.WaitForRevisionAsync(await PutAsync(recovered, "recovered", count: 1), Token);

        Assert.Equal("recovered", await RestoreAsync());
        Assert.Equal("shared", await RestoreAsync($"--at={shared}"));
    }

    [Fact]
    [Soak(Shard.Backups)]
    public async Task A_clone_with_a_key_does_not_stop_the_unencrypted_backups_of_production()
    {
        await using var production = Member("production");
        await using var clone = Member("clone");
        await using var agent = StartAgent(production);
        await CopyAsync(production, agent, clone);
        production.Start();
        clone.Start();
        await agent.WaitForRevisionAsync(await PutAsync(production, "production", count: 1), Token);
        await PutAsync(clone, "clone", count: 1);
        var keyFile = Path.Combine(directory.FullName, "key");
        await File.WriteAllTextAsync(keyFile, KeyFiles.Secret, Token);

        await using var cloneAgent = StartAgent(clone, $"--encryption-key-file={keyFile}");
        var status = await cloneAgent.WaitAsync(
            "the agent has failed or has a backup",
            status => status.TryGetProperty("lastFailure", out _) || status.GetProperty("fullBackups").GetInt32() > 0,
            Token
        );

        Assert.Contains("unencrypted backups of a clone", $"{status}", StringComparison.Ordinal);
        await agent.WaitForRevisionAsync(await PutAsync(production, "continued", count: 1), Token);
        Assert.Equal("continued", await RestoreAsync());
    }

    public void Dispose() => directory.Delete(recursive: true);

    /// <summary>Backs up a new member, stops it and copies its data. Returns its revision.</summary>
    static async Task<long> CopyAsync(MemberProcess original, AgentUnderTest agent, MemberProcess copy)
    {
        original.Start();
        var revision = await PutAsync(original, "shared", count: 3);
        await agent.WaitForRevisionAsync(revision, Token);
        await original.StopAsync();
        Directory.CreateDirectory(copy.DirectoryPath);
        Shell.Run("cp", "-a", original.DataDirectory, copy.DataDirectory).Succeeded();
        return revision;
    }

    static async Task<string> SetOfAsync(AgentUnderTest agent, long revision)
    {
        var status = await agent.WaitAsync(
            $"the agent reports revision {revision} and one clone",
            status =>
                status.GetProperty("recoverableRevision").GetInt64() == revision
                && status.GetProperty("clones").GetArrayLength() == 1,
            Token
        );
        return status.GetProperty("backupSet").GetString()!;
    }

    MemberProcess Member(string name)
    {
        var path = Path.Combine(directory.FullName, name);
        var (clients, peers) = (Ports.Allocate(), Ports.Allocate());
        return new(
            Product.Store,
            name,
            path,
            clients,
            peers,
            [
                $"--data-dir={Path.Combine(path, "data")}",
                $"--listen-client-urls=http://127.0.0.1:{clients}",
                $"--advertise-client-urls=http://127.0.0.1:{clients}",
                $"--listen-peer-urls=http://127.0.0.1:{peers}",
            ]
        );
    }

    AgentUnderTest StartAgent(MemberProcess member, params string[] flags) =>
        new(member.ClientUrl, Location, Path.Combine(directory.FullName, $"scratch-{member.Name}"), flags);

    static async Task<long> PutAsync(MemberProcess member, string value, int count)
    {
        await member.WaitUntilReadyAsync(Token);
        var put = new PutRequest { Key = Key, Value = ByteString.CopyFromUtf8(value) };
        var revision = 0L;
        for (var i = 0; i < count; i++)
            revision = (await new KV.KVClient(member.Channel).PutAsync(put, cancellationToken: Token)).Header.Revision;
        return revision;
    }

    async Task<string> RestoreAsync(params string[] flags)
    {
        await using var restored = LoopbackCluster.Create(Product.Store, 1);
        (await RestoreCommand.RunAsync(Location, restored, flags)).Succeeded();
        restored[0].Start();
        await restored.WaitUntilReadyAsync(Token);
        var read = await new KV.KVClient(restored[0].Channel).RangeAsync(new() { Key = Key }, cancellationToken: Token);
        return read.Kvs.Single().Value.ToStringUtf8();
    }
}
