using System.Text;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Erases a leaked secret from clusters that have no standby.</summary>
[Tier2]
public sealed class EraseHistoryTests
{
    /// <summary>It has no repetition, so a compressed file contains it literally.</summary>
    const string Secret = "q7Zk2Xw9Lr4Vb8Nc1Md6Hs3Jt5Fy0Gp";

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [Soak(Shard.History)]
    [InlineData("put", "key", "rotated")]
    [InlineData("del", "key")]
    public async Task An_erased_secret_cannot_be_read_and_leaves_the_database_files_of_every_member(
        params string[] remedy
    )
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 3, Token);
        await EtcdctlAsync(cluster, "put", "key", Secret);
        await EtcdctlAsync(cluster, remedy);
        await EtcdctlAsync(cluster, "defrag", "--cluster");
        Assert.All(cluster.Members, member => Assert.True(HasSecretOnDisk(member)));

        Run(cluster[0], "erase-history --yes").Succeeded();

        Assert.DoesNotContain(Secret, Run(cluster[0], "history key").ToString(), StringComparison.Ordinal);
        Assert.NotEqual(0, Run(cluster[0], "show key --at=2").ExitCode);
        Assert.Null((await FirstEventAsync(cluster[0], revision: 3)).PrevKv);
        await EtcdctlAsync(cluster, "defrag", "--cluster");
        await Wait.UntilAsync(() => !cluster.Members.Any(HasSecretOnDisk));
    }

    [Fact]
    public async Task Only_root_erases_history_and_the_history_after_the_given_revision_remains()
    {
        await using var cluster = await TenantCluster.StartAsync(1, tls: false, Token);
        var shop = await cluster.CreateTenantAsync("shop");
        var leaked = await shop.PutAsync("key", Secret);
        var rotated = await shop.PutAsync("key", "rotated");
        await shop.PutAsync("key", "later");
        var erase = $"erase-history --yes --before={rotated}";

        Assert.Contains("requires the root role", Run(shop, erase).Error, StringComparison.Ordinal);
        Assert.NotEqual(0, Run(cluster.Root, $"erase-history --yes --before={rotated + 100}").ExitCode);
        Assert.NotEqual(0, Run(cluster.Root, "erase-history --yes --before=0").ExitCode);
        Assert.Equal(Secret, await shop.GetAsync("key", leaked));
        Run(cluster.Root, erase).Succeeded();

        Assert.NotEqual(0, Run(cluster.Root, $"show key --tenant=shop --at={leaked}").ExitCode);
        Assert.Equal("rotated", await shop.GetAsync("key", rotated));
    }

    static async Task EtcdctlAsync(LoopbackCluster cluster, params string[] arguments) =>
        (await Etcdctl.RunAsync("3.5", cluster[0].Endpoint, arguments)).Succeeded();

    static ShellResult Run(MemberProcess member, string command) => Run(command, [$"--endpoints={member.ClientUrl}"]);

    static ShellResult Run(UserClient user, string command) => Run(command, user.Flags);

    static ShellResult Run(string command, IEnumerable<string> flags) =>
        Shell.Run(Binaries.Store, [.. command.Split(' '), .. flags, "--dial-timeout=30s"]);

    static async Task<Protocol.Mvccpb.Event> FirstEventAsync(MemberProcess member, long revision)
    {
        using var watch = new Watch.WatchClient(member.Channel).Watch(cancellationToken: Token);
        var create = new WatchCreateRequest
        {
            Key = ByteString.CopyFromUtf8("key"),
            StartRevision = revision,
            PrevKv = true,
        };
        await watch.RequestStream.WriteAsync(new() { CreateRequest = create }, Token);
        do Assert.True(await watch.ResponseStream.MoveNext(Token));
        while (watch.ResponseStream.Current is { Events.Count: 0, Canceled: false });
        return watch.ResponseStream.Current.Events[0];
    }

    static bool HasSecretOnDisk(MemberProcess member) =>
        Directory
            .EnumerateFiles(Path.Combine(member.DataDirectory, "member", "state"), "*", SearchOption.AllDirectories)
            .Any(ContainsSecret);

    static bool ContainsSecret(string file)
    {
        try
        {
            return File.ReadAllBytes(file).AsSpan().IndexOf(Encoding.UTF8.GetBytes(Secret)) >= 0;
        }
        catch (FileNotFoundException)
        {
            // The engine has just deleted the file.
            return false;
        }
    }
}
