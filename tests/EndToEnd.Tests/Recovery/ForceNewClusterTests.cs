using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>Tests --force-new-cluster after a permanent quorum loss with one surviving member.</summary>
public sealed class ForceNewClusterTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_last_member_continues_alone_with_all_keys_and_IDs_and_rejects_the_old_members()
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 3, Token);
        var (survivor, lost) = (cluster[0], cluster[1]);
        for (var i = 0; i < 50; i++)
            await PutAsync(cluster[2], $"key-{i}", $"{i}");
        var before = await ListAsync(survivor);
        var leader = await cluster.LeaderAsync(Token);
        foreach (var member in cluster.Members.OrderBy(member => member == leader))
            member.Kill();

        survivor.Start("--force-new-cluster");
        await survivor.WaitUntilReadyAsync(Token);
        var after = await ListAsync(survivor);
        Assert.Equal([survivor.Name], after.Members.Select(member => member.Name));
        Assert.Equal(
            (before.Header.ClusterId, before.Members.Single(member => member.Name == survivor.Name).ID),
            (after.Header.ClusterId, after.Members[0].ID)
        );
        Assert.Equal(
            50,
            (
                await new KV.KVClient(survivor.Channel).RangeAsync(
                    new()
                    {
                        Key = Text("key-"),
                        RangeEnd = Text("key."),
                        CountOnly = true,
                    },
                    cancellationToken: Token
                )
            ).Count
        );
        await PutAsync(survivor, "after", "x");

        // When an old member returns, it learns that it was removed and exits.
        lost.Start();
        await lost.WaitForExitAsync(TimeSpan.FromSeconds(30));
        Assert.Equal(0, lost.ExitCode);
        Assert.Contains("permanently removed", lost.LogTail(), StringComparison.Ordinal);

        // After a restart without the flag, the member keeps its new membership and the cluster can grow again.
        await survivor.StopAsync();
        survivor.Start();
        await survivor.WaitUntilReadyAsync(Token);
        var (clientPort, peerPort) = (Ports.Allocate(), Ports.Allocate());
        await new Cluster.ClusterClient(survivor.Channel).MemberAddAsync(
            new() { PeerURLs = { $"http://127.0.0.1:{peerPort}" } },
            cancellationToken: Token
        );
        await using var joined = CreateJoiningMember(cluster, survivor, clientPort, peerPort);
        joined.Start();
        await joined.WaitUntilReadyAsync(Token);
        Assert.Equal(2, (await ListAsync(joined)).Members.Count);
        Assert.Equal(
            1,
            (
                await new KV.KVClient(joined.Channel).RangeAsync(
                    new() { Key = Text("after") },
                    cancellationToken: Token
                )
            ).Count
        );
    }

    static MemberProcess CreateJoiningMember(LoopbackCluster cluster, MemberProcess seed, int clientPort, int peerPort)
    {
        var directory = Path.Combine(cluster.DirectoryPath, "joined");
        return new(
            Product.Store,
            "joined",
            directory,
            clientPort,
            peerPort,
            [
                "--name=joined",
                $"--data-dir={Path.Combine(directory, "data")}",
                $"--listen-client-urls=http://127.0.0.1:{clientPort}",
                $"--advertise-client-urls=http://127.0.0.1:{clientPort}",
                $"--listen-peer-urls=http://127.0.0.1:{peerPort}",
                $"--initial-advertise-peer-urls=http://127.0.0.1:{peerPort}",
                $"--initial-cluster={seed.Name}={seed.PeerUrl},joined=http://127.0.0.1:{peerPort}",
                "--initial-cluster-state=existing",
                $"--initial-cluster-token={cluster.Token}",
            ]
        );
    }

    static async Task<MemberListResponse> ListAsync(MemberProcess member) =>
        await new Cluster.ClusterClient(member.Channel).MemberListAsync(
            new() { Linearizable = true },
            cancellationToken: Token
        );

    static async Task PutAsync(MemberProcess member, string key, string value) =>
        await new KV.KVClient(member.Channel).PutAsync(
            new() { Key = Text(key), Value = Text(value) },
            cancellationToken: Token
        );

    static ByteString Text(string text) => ByteString.CopyFromUtf8(text);
}
