using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Xunit;
using DowngradeAction = Store.Protocol.Etcdserverpb.DowngradeRequest.Types.DowngradeAction;

namespace EndToEnd.Tests;

/// <summary>
/// Performs rolling updates and rollbacks between two builds while clients write. The newer build supports the next
/// version of the on-disk state format.
/// </summary>
[Soak(Shard.Migration)]
public sealed class NextFormatTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Members_can_be_upgraded_and_rolled_back_until_all_of_them_support_the_next_format()
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 3, Token);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Token);
        var writing = WriteAsync(cluster, stop.Token);
        await WaitForClusterVersionAsync(cluster, "3.7.0");

        // Upgrade two of three members and roll them back. The cluster keeps writing the old format throughout.
        await RestartWithAsync(cluster[0], Binaries.NextStore);
        await RestartWithAsync(cluster[1], Binaries.NextStore);
        await WaitForClusterVersionAsync(cluster, "3.7.0");
        await RestartWithAsync(cluster[0], Binaries.Store);
        await RestartWithAsync(cluster[1], Binaries.Store);
        await WaitForClusterVersionAsync(cluster, "3.7.0");

        // After all three members are upgraded, they agree on the next version and write its format.
        foreach (var member in cluster.Members)
            await RestartWithAsync(member, Binaries.NextStore);
        await WaitForClusterVersionAsync(cluster, "3.8.0");
        await stop.CancelAsync();
        await AssertAllWritesPresentAsync(cluster, await writing);

        // The previous build now rejects the data directory with a one-line error and does not modify it.
        await cluster[2].StopAsync();
        cluster[2].Program = Binaries.Store;
        cluster[2].Start();
        await cluster[2].WaitForExitAsync(TimeSpan.FromSeconds(30));
        Assert.Equal((int)Store.Protocol.ExitCode.DataIncompatible, cluster[2].ExitCode);
        Assert.Matches(@"format 2\b.*formats up to 1\b", cluster[2].LogTail());
        cluster[2].Program = Binaries.NextStore;
        cluster[2].Start();
        await cluster[2].WaitUntilReadyAsync(Token);
    }

    [Fact]
    public async Task A_downgrade_restores_the_old_format_so_that_the_previous_version_can_run()
    {
        await using var cluster = LoopbackCluster.Create(Product.Store, 3);
        foreach (var member in cluster.Members)
        {
            member.Program = Binaries.NextStore;
            member.Start();
        }
        await cluster.WaitUntilReadyAsync(Token);
        await WaitForClusterVersionAsync(cluster, "3.8.0");
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Token);
        var writing = WriteAsync(cluster, stop.Token);

        Assert.Equal(
            "etcdserver: wrong downgrade target version format",
            await DowngradeAsync(cluster[0], DowngradeAction.Enable, "old")
        );
        Assert.Equal(
            "etcdserver: invalid downgrade target version",
            await DowngradeAsync(cluster[0], DowngradeAction.Enable, "3.6.0")
        );
        Assert.Equal("", await DowngradeAsync(cluster[0], DowngradeAction.Validate, "3.7.0"));
        Assert.Equal("", await DowngradeAsync(cluster[0], DowngradeAction.Enable, "3.7.0"));
        await WaitForClusterVersionAsync(cluster, "3.7.0");
        Assert.Equal((true, "3.7.0"), await DowngradeStatusAsync(cluster[0]));
        foreach (var member in cluster.Members)
            await RestartWithAsync(member, Binaries.Store);

        // The downgrade completes automatically when the last member starts with version 3.7.
        await Wait.UntilAsync(async () => !(await DowngradeStatusAsync(cluster[0])).Enabled, TimeSpan.FromSeconds(30));
        Assert.Equal((false, ""), await DowngradeStatusAsync(cluster[0]));
        Assert.Equal(
            "etcdserver: no inflight downgrade job",
            await DowngradeAsync(cluster[0], DowngradeAction.Cancel, "")
        );
        await WaitForClusterVersionAsync(cluster, "3.7.0");
        await stop.CancelAsync();
        await AssertAllWritesPresentAsync(cluster, await writing);
    }

    /// <summary>Sends a downgrade request and returns the error text, or an empty string on success.</summary>
    static async Task<string> DowngradeAsync(MemberProcess member, DowngradeAction action, string version)
    {
        try
        {
            await new Maintenance.MaintenanceClient(member.Channel).DowngradeAsync(
                new() { Action = action, Version = version },
                deadline: DateTime.UtcNow.AddSeconds(30),
                cancellationToken: Token
            );
            return "";
        }
        catch (Grpc.Core.RpcException exception)
        {
            return exception.Status.Detail;
        }
    }

    static async Task<(bool Enabled, string Target)> DowngradeStatusAsync(MemberProcess member)
    {
        var info = (await member.StatusAsync(Token)).DowngradeInfo;
        return (info.Enabled, info.TargetVersion);
    }

    static async Task RestartWithAsync(MemberProcess member, string program)
    {
        await member.StopAsync();
        member.Program = program;
        member.Start();
        await member.WaitUntilReadyAsync(Token);
    }

    static async Task WaitForClusterVersionAsync(LoopbackCluster cluster, string expected)
    {
        using var http = new HttpClient();
        foreach (var member in cluster.Members)
            await Wait.ForAsync(
                () => http.GetStringAsync(member.ClientUrl + "/version", Token),
                body => body.Contains($"\"etcdcluster\":\"{expected}\"", StringComparison.Ordinal),
                TimeSpan.FromSeconds(30)
            );
    }

    /// <summary>Sends sequential puts to the members in turn, and returns the number of acknowledged puts.</summary>
    static async Task<int> WriteAsync(LoopbackCluster cluster, CancellationToken cancellationToken)
    {
        var acknowledged = 0;
        for (var turn = 0; !cancellationToken.IsCancellationRequested; turn++)
        {
            try
            {
                var put = new PutRequest { Key = Text($"key-{acknowledged:d6}"), Value = Text("x") };
                await new KV.KVClient(cluster[turn % 3].Channel).PutAsync(
                    put,
                    deadline: DateTime.UtcNow.AddSeconds(3),
                    cancellationToken: Token
                );
                acknowledged++;
                await Task.Delay(5, CancellationToken.None);
            }
            catch (Grpc.Core.RpcException) when (!Token.IsCancellationRequested)
            {
                // This member is being restarted, so try the next one.
            }
        }
        return acknowledged;
    }

    static async Task AssertAllWritesPresentAsync(LoopbackCluster cluster, int acknowledged)
    {
        foreach (var member in cluster.Members)
        {
            var all = await new KV.KVClient(member.Channel).RangeAsync(
                new()
                {
                    Key = Text("key-"),
                    RangeEnd = Text("key."),
                    CountOnly = true,
                },
                cancellationToken: Token
            );
            // The last put may have been applied without being acknowledged.
            Assert.InRange(all.Count, acknowledged, acknowledged + 1);
        }
    }

    static ByteString Text(string text) => ByteString.CopyFromUtf8(text);
}
