using System.Collections.Concurrent;
using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Runs clients that write and read through random members. Each key is written once, with a value derived from the
/// key. A request is allowed to fail, but a successful read must return exactly the acknowledged data.
/// </summary>
sealed class CheckedLoad : IAsyncDisposable
{
    const int Clients = 3;
    static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    readonly LoopbackCluster cluster;
    readonly ConcurrentDictionary<string, long> acknowledged = new(StringComparer.Ordinal);
    readonly CancellationTokenSource stopping = new();
    readonly Task[] clients;

    public CheckedLoad(LoopbackCluster cluster, int seed)
    {
        this.cluster = cluster;
        clients = [.. Enumerable.Range(0, Clients).Select(n => Task.Run(() => RunAsync(n, new(seed + n))))];
    }

    public int Acknowledged => acknowledged.Count;

    /// <summary>
    /// Waits until the given number of additional writes has been acknowledged. Throws if a client has read incorrect
    /// data.
    /// </summary>
    public async Task ProgressAsync(int writes)
    {
        var target = Acknowledged + writes;
        await Wait.UntilAsync(() => Acknowledged >= target || clients.Any(client => client.IsFaulted), Timeout);
        await Task.WhenAll(clients.Where(client => client.IsFaulted));
    }

    /// <summary>
    /// Stops the clients and verifies that all members are healthy, have every acknowledged write and have the same
    /// hash.
    /// </summary>
    public async Task VerifyAsync(CancellationToken cancellationToken)
    {
        await stopping.CancelAsync();
        await Task.WhenAll(clients);
        var revision = acknowledged.Values.Max();
        var hashes = new HashSet<uint>();
        foreach (var member in cluster.Members)
            hashes.Add(await VerifyAsync(member, revision, cancellationToken));
        Assert.Single(hashes);
    }

    /// <summary>
    /// Reads all of the member's data, retrying until the read succeeds, and returns the member's hash. A read that
    /// encounters corruption triggers a rebuild of the member.
    /// </summary>
    public async Task<uint> VerifyAsync(MemberProcess member, long revision, CancellationToken cancellationToken)
    {
        var started = Stopwatch.GetTimestamp();
        while (true)
        {
            Assert.True(member.IsRunning, $"{member.Name} has exited.");
            var expected = acknowledged.ToArray();
            string problem;
            try
            {
                var call = new CallOptions(
                    deadline: DateTime.UtcNow.AddSeconds(20),
                    cancellationToken: cancellationToken
                );
                var all = new RangeRequest { Key = Bytes("key/"), RangeEnd = Bytes("key0") };
                var found = (await new KV.KVClient(member.Channel).RangeAsync(all, call)).Kvs;
                var byKey = found.ToDictionary(kv => kv.Key.ToStringUtf8(), StringComparer.Ordinal);
                foreach (var (key, written) in expected)
                    Check(member, key, written, byKey.GetValueOrDefault(key));
                var maintenance = new Maintenance.MaintenanceClient(member.Channel);
                var hash = await maintenance.HashKVAsync(new() { Revision = revision }, call);
                problem = string.Join("; ", (await member.StatusAsync(cancellationToken)).Errors);
                if (problem.Length == 0)
                    return hash.Hash;
            }
            catch (RpcException e)
            {
                problem = e.Status.ToString();
            }
            Assert.True(Stopwatch.GetElapsedTime(started) < Timeout, $"{member.Name} is not healthy: {problem}");
            await Task.Delay(50, cancellationToken);
        }
    }

    async Task RunAsync(int client, Random random)
    {
        var written = new List<string>();
        for (var n = 0; !stopping.IsCancellationRequested; n++)
        {
            var member = cluster[random.Next(cluster.Members.Count)];
            var (kv, key) = (new KV.KVClient(member.Channel), $"key/{client}/{n:D7}");
            var call = new CallOptions(deadline: DateTime.UtcNow.AddSeconds(1));
            try
            {
                var put = await kv.PutAsync(new() { Key = Bytes(key), Value = ValueOf(key) }, call);
                acknowledged[key] = put.Header.Revision;
                written.Add(key);
                key = written[random.Next(written.Count)];
                var range = await kv.RangeAsync(new() { Key = Bytes(key) }, call);
                Check(member, key, acknowledged[key], range.Kvs.SingleOrDefault());
            }
            catch (RpcException)
            {
                // The member is down or is being rebuilt.
            }
            await Task.Delay(20);
        }
    }

    static void Check(MemberProcess member, string key, long revision, Store.Protocol.Mvccpb.KeyValue? found) =>
        Assert.True(
            found is { Version: 1 } && found.ModRevision == revision && found.Value.Equals(ValueOf(key)),
            $"{member.Name} returned {found?.ToString() ?? "nothing"} for {key}, which was written at revision"
                + $" {revision}."
        );

    static ByteString ValueOf(string key) => ByteString.CopyFrom(SHA512.HashData(Encoding.UTF8.GetBytes(key)));

    static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync();
        await Task.WhenAll(clients).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stopping.Dispose();
    }
}
