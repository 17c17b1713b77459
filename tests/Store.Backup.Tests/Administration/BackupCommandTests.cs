using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Backup.Tests;

[Tier2]
public sealed class BackupCommandTests : IDisposable
{
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("backup-command-");

    static CancellationToken Token => TestContext.Current.CancellationToken;

    string Location => directory.CreateSubdirectory("backups").FullName;

    [Fact]
    public async Task The_agent_takes_keeps_and_verifies_a_backup()
    {
        await using var member = await MemberProcess.StartSingleAsync();
        await using var agent = StartAgent(member);
        await agent.WaitForRevisionAsync(1, Token);
        await PutAsync(member, "value");
        var (endpoints, copy) = ($"--endpoints={member.ClientUrl}", directory.CreateSubdirectory("copy").FullName);

        Assert.Matches(@"Z +2 .* unverified +manual-", Run("backup", "take", endpoints));
        Run("backup", "take", "--keep=audit", endpoints);
        Assert.Contains("no damage", Run("backup", "verify", endpoints), StringComparison.Ordinal);
        Run("backup", "copy", "--location", Location, "--second-location", copy);
        Run("backup", "release", "audit", endpoints);

        Assert.Contains(
            "\"holds\":[\"audit\"]",
            Run("backup", "list", "--location", copy, "-o", "json"),
            StringComparison.Ordinal
        );
        Assert.DoesNotContain("audit", Run("backup", "list", endpoints), StringComparison.Ordinal);
        Assert.StartsWith(
            "would remove",
            Run("backup", "expire", "--dry-run", endpoints).Split('\n')[^2],
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_time_selects_its_backup_set_after_two_restores()
    {
        await using var original = await MemberProcess.StartSingleAsync();
        var first = await BackUpAsync(original, "first");
        await using var second = LoopbackCluster.Create(Product.Store, 1, directory: null);
        var middle = await BackUpAsync(await RestoreAsync(second, first), "second");
        await using var third = LoopbackCluster.Create(Product.Store, 1, directory: null);
        var member = await RestoreAsync(third, middle);
        await using var agent = StartAgent(member);
        await agent.WaitForRevisionAsync(await PutAsync(member, "third"), Token);
        var endpoints = $"--endpoints={member.ClientUrl}";

        Assert.Contains("first", Run("show", "/key", first, endpoints), StringComparison.Ordinal);
        Assert.Contains("second", Run("show", "/key", middle, endpoints), StringComparison.Ordinal);
        Assert.Contains("first", Run("history", "/key", "--since=3d", endpoints), StringComparison.Ordinal);
    }

    public void Dispose() => directory.Delete(recursive: true);

    /// <summary>Returns the flag for a time at which the key had the value.</summary>
    async Task<string> BackUpAsync(MemberProcess member, string value)
    {
        await using var agent = StartAgent(member);
        await agent.WaitForRevisionAsync(1, Token);
        await agent.WaitForRevisionAsync(await PutAsync(member, value), Token);
        return $"--at={DateTime.UtcNow:yyyy-MM-dd'T'HH:mm:ss.fff'Z'}";
    }

    async Task<MemberProcess> RestoreAsync(LoopbackCluster cluster, string at)
    {
        (await RestoreCommand.RunAsync(Location, cluster, at)).Succeeded();
        cluster[0].Start();
        await cluster.WaitUntilReadyAsync(Token);
        return cluster[0];
    }

    AgentUnderTest StartAgent(MemberProcess member) =>
        new(member.ClientUrl, Location, Path.Combine(directory.FullName, "scratch"));

    static string Run(params string[] arguments) => Shell.Run(Binaries.Store, arguments).Succeeded().Output;

    static async Task<long> PutAsync(MemberProcess member, string value)
    {
        var put = new PutRequest { Key = ByteString.CopyFromUtf8("/key"), Value = ByteString.CopyFromUtf8(value) };
        return (await new KV.KVClient(member.Channel).PutAsync(put, cancellationToken: Token)).Header.Revision;
    }
}
