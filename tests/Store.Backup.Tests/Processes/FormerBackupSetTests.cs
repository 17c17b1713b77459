using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Backup.Tests;

[Tier2]
public sealed class FormerBackupSetTests : IDisposable
{
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("former-set-");

    static CancellationToken Token => TestContext.Current.CancellationToken;

    string Location => directory.CreateSubdirectory("backups").FullName;

    [Fact]
    public async Task A_restored_cluster_reads_its_earlier_history_from_the_backups_that_it_was_restored_from()
    {
        await using var original = await MemberProcess.StartSingleAsync();
        long point,
            discarded;
        await using (var agent = StartAgent(original))
        {
            // The history in backups begins with the first full backup.
            await agent.WaitForRevisionAsync(1, Token);
            await agent.WaitForRevisionAsync(await PutAsync(original, "/c/deleted"), Token);
            var deletion = new DeleteRangeRequest { Key = ByteString.CopyFromUtf8("/c/deleted") };
            point = (await new KV.KVClient(original.Channel).DeleteRangeAsync(deletion, cancellationToken: Token))
                .Header
                .Revision;
            await agent.WaitForRevisionAsync(discarded = await PutAsync(original, "/c/discarded"), Token);
        }
        await using var cluster = LoopbackCluster.Create(Product.Store, 1, directory: null, "--history-retention=0");
        (await RestoreCommand.RunAsync(Location, cluster, $"--at={point}")).Succeeded();
        cluster[0].Start();
        await cluster.WaitUntilReadyAsync(Token);
        await PutAsync(cluster[0], "/c/unrecorded");
        await using var restoredAgent = StartAgent(cluster[0]);
        await restoredAgent.WaitForRevisionAsync(await PutAsync(cluster[0], "/c/compacted"), Token);
        var last = await PutAsync(cluster[0], "/c/last");
        await restoredAgent.WaitForRevisionAsync(last, Token);
        await new KV.KVClient(cluster[0].Channel).CompactAsync(
            new() { Revision = last, Physical = true },
            cancellationToken: Token
        );

        string[] history = ["+ /c/last", "+ /c/compacted", "+ /c/unrecorded", "- /c/deleted", "+ /c/deleted"];
        Assert.Equal(history, await ChangesAsync());
        Assert.Equal(history, await ChangesAsync("--since=3d"));
        Assert.Equal(history[..4], await ChangesAsync($"--since={point - 1}"));
        Assert.Equal(history[..3], await ChangesAsync($"--since={discarded}"));
        Assert.Equal(history[..3], await ChangesAsync("--limit=3"));
        await RunAsync("restore", "/c/", $"--at={point - 1}", "--yes");
        await RunAsync("restore", "/c/", $"--at={discarded}", "--yes");
        Assert.Equal(["+ /c/discarded", "+ /c/deleted"], await ChangesAsync("--limit=2"));

        async Task<string> RunAsync(params string[] arguments) =>
            (
                await Shell.RunAsync(
                    Binaries.Store,
                    [.. arguments, $"--endpoints={cluster[0].ClientUrl}"],
                    null,
                    TimeSpan.FromMinutes(2),
                    cancellationToken: Token
                )
            )
                .Succeeded()
                .Output;

        async Task<IEnumerable<string>> ChangesAsync(params string[] flags) =>
            (await RunAsync(["history", "/c/", .. flags]))
                .Split('\n')
                .Where(line => line is ['+' or '-', ..])
                .Select(line => line.Split("  ")[0]);
    }

    [Fact]
    [Soak(Shard.Backups)]
    public async Task A_search_continues_before_the_revisions_that_were_erased_while_the_agent_was_stopped()
    {
        await using var member = await MemberProcess.StartSingleAsync();
        await using (var agent = StartAgent(member))
        {
            await agent.WaitForRevisionAsync(1, Token);
            await agent.WaitForRevisionAsync(await PutAsync(member, "/leaked"), Token);
        }
        await PutAsync(member, "/other");
        var erased = await PutAsync(member, "/other");
        Shell.Run(Binaries.Store, "erase-history", "--yes", $"--endpoints={member.ClientUrl}").Succeeded();
        await using var resumed = StartAgent(member);
        await resumed.WaitForRevisionAsync(await PutAsync(member, "/other"), Token);

        var search = Shell.Run(Binaries.Store, "history", "/leaked", "--since=3d", $"--endpoints={member.ClientUrl}");

        Assert.StartsWith("+ /leaked", search.Succeeded().Output, StringComparison.Ordinal);
        Assert.Contains($"revisions {erased - 1} to {erased} are", search.Error, StringComparison.Ordinal);
    }

    public void Dispose() => directory.Delete(recursive: true);

    AgentUnderTest StartAgent(MemberProcess member) =>
        new(member.ClientUrl, Location, Path.Combine(directory.FullName, "scratch"));

    static async Task<long> PutAsync(MemberProcess member, string key)
    {
        var put = new PutRequest { Key = ByteString.CopyFromUtf8(key) };
        return (await new KV.KVClient(member.Channel).PutAsync(put, cancellationToken: Token)).Header.Revision;
    }
}
