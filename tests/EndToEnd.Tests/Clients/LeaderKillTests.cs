using System.Collections.Concurrent;
using System.Diagnostics;
using dotnet_etcd;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Kills the leader while third-party clients write and watch. Every acknowledged write must be stored and must be
/// delivered to the client's watch.
/// </summary>
[Soak(Shard.Compatibility)]
public sealed class LeaderKillTests(ITestOutputHelper output)
{
    /// <summary>
    /// The number of keys that each client must write in each phase: before the kill, while the old leader is down, and
    /// after it restarts.
    /// </summary>
    const int KeysPerPhase = 5;

    static readonly string[] WatchingClients = ["etcd3 for Node", "etcdctl 3.4", "etcdctl 3.5"];

    static CancellationToken Token => TestContext.Current.CancellationToken;

    readonly ConcurrentDictionary<string, ConcurrentQueue<string>> writtenKeys = new(StringComparer.Ordinal);
    readonly ConcurrentQueue<string> watchedKeys = new();
    readonly List<Process> programs = [];

    [Fact]
    public async Task Writes_and_watches_of_third_party_clients_continue_when_the_leader_is_killed()
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 3, Token);
        var leader = await cluster.LeaderAsync(Token);
        var follower = cluster.Members.First(member => member != leader);
        var all = string.Join(',', cluster.Members.Select(member => member.Endpoint));
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Token);
        try
        {
            var node = await NodeProgram.InstallAsync("EndToEnd.Tests/Clients/etcd3", Token);
            Start(
                "etcd3 for Node",
                "node",
                [Path.Combine(node, "writer.js"), "etcd3 for Node/", .. cluster.Members.Select(one => one.ClientUrl)]
            );
            // Debian's Python client supports only one endpoint.
            Start(
                "python3-etcd3",
                "/usr/bin/python3",
                [
                    Path.Combine(Repository.Root, "tests/EndToEnd.Tests/Clients/writer.py"),
                    "python3-etcd3/",
                    .. follower.Endpoint.Split(':'),
                ]
            );
            Task[] writing =
            [
                WriteWithEtcdctlAsync("3.4", all, stop.Token),
                WriteWithEtcdctlAsync("3.5", all, stop.Token),
                WriteWithDotnetEtcdAsync(cluster, stop.Token),
            ];
            await WaitForProgressAsync();
            leader.Kill();
            await WaitForProgressAsync();
            leader.Start();
            await leader.WaitUntilReadyAsync(Token);
            await WaitForProgressAsync();
            await stop.CancelAsync();
            await Task.WhenAll(writing);
            await AssertNoWriteLostAsync(leader);
        }
        finally
        {
            foreach (var program in programs)
            {
                program.Kill(entireProcessTree: true);
                program.Dispose();
            }
        }
    }

    /// <summary>Starts a client program that prints lines of the form "put KEY" and "seen KEY".</summary>
    void Start(string name, string program, IReadOnlyList<string> arguments)
    {
        writtenKeys[name] = new();
        var process = Shell.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true });
        programs.Add(process);
        process.OutputDataReceived += (_, line) =>
        {
            if (line.Data?.Split(' ', 2) is not [var kind, var key])
                return;
            if (kind == "put")
                writtenKeys[name].Enqueue(key);
            else
                watchedKeys.Enqueue(key);
        };
        process.BeginOutputReadLine();
    }

    async Task WriteWithEtcdctlAsync(string version, string endpoints, CancellationToken stop)
    {
        var name = $"etcdctl {version}";
        // etcdctl prints PUT, the key and the value on separate lines.
        var watch = Shell.Start(
            new ProcessStartInfo(
                Binaries.EtcdctlOf(version),
                ["--endpoints", endpoints, "watch", "--prefix", $"{name}/"]
            )
            {
                RedirectStandardOutput = true,
                Environment = { ["ETCDCTL_API"] = "3" },
            }
        );
        programs.Add(watch);
        watch.OutputDataReceived += (_, line) => watchedKeys.Enqueue(line.Data ?? "");
        watch.BeginOutputReadLine();
        writtenKeys[name] = new();
        // The watch is established some time after etcdctl starts, so the first key is rewritten until the watch
        // reports it.
        for (var number = 0; !stop.IsCancellationRequested; number += watchedKeys.Contains($"{name}/0") ? 1 : 0)
        {
            var key = $"{name}/{number}";
            var result = await Etcdctl.RunAsync(version, endpoints, ["put", key, "x"]);
            if (result.ExitCode == 0)
                writtenKeys[name].Enqueue(key);
        }
    }

    async Task WriteWithDotnetEtcdAsync(LoopbackCluster cluster, CancellationToken stop)
    {
        const string name = "dotnet-etcd";
        writtenKeys[name] = new();
        using var client = new EtcdClient(
            string.Join(',', cluster.Members.Select(member => member.ClientUrl)),
            configureChannelOptions: options => options.Credentials = ChannelCredentials.Insecure
        );
        for (var number = 0; !stop.IsCancellationRequested; number++)
        {
            try
            {
                await client.PutAsync($"{name}/{number}", "x", cancellationToken: Token);
                writtenKeys[name].Enqueue($"{name}/{number}");
            }
            catch (RpcException)
            {
                await Task.Delay(100, Token);
            }
        }
    }

    async Task WaitForProgressAsync()
    {
        var clock = Stopwatch.StartNew();
        var before = writtenKeys.ToDictionary(pair => pair.Key, pair => pair.Value.Count, StringComparer.Ordinal);
        await Wait.UntilAsync(
            () => writtenKeys.All(pair => pair.Value.Count >= before[pair.Key] + KeysPerPhase),
            TimeSpan.FromMinutes(1)
        );
        output.WriteLine($"every client wrote {KeysPerPhase} keys within {clock.Elapsed.TotalSeconds:0.0} s");
    }

    async Task AssertNoWriteLostAsync(MemberProcess member)
    {
        var kv = new KV.KVClient(member.Channel);
        var expectedEvents = new HashSet<string>(StringComparer.Ordinal);
        foreach (var (name, acknowledged) in writtenKeys)
        {
            // The external clients are still writing. The read is required to return only the keys that were
            // acknowledged before it started.
            var keys = acknowledged.ToArray();
            var range = new RangeRequest
            {
                Key = ByteString.CopyFromUtf8($"{name}/"),
                RangeEnd = ByteString.CopyFromUtf8($"{name}0"),
                KeysOnly = true,
            };
            var stored = (await kv.RangeAsync(range, cancellationToken: Token)).Kvs.Select(pair =>
                pair.Key.ToStringUtf8()
            );
            Assert.Empty(keys.Except(stored));
            if (WatchingClients.Contains(name))
                expectedEvents.UnionWith(keys);
        }
        await Wait.UntilAsync(() => !expectedEvents.Except(watchedKeys).Any(), TimeSpan.FromSeconds(20));
        Assert.Empty(expectedEvents.Except(watchedKeys));
    }
}
