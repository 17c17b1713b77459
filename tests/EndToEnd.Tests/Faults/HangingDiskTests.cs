using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Simulates a leader whose disk hangs instead of failing. The test uses strace to delay each of the leader's fdatasync
/// calls.
/// </summary>
[Soak(Shard.Faults)]
public sealed class HangingDiskTests(ITestOutputHelper output)
{
    const int LeaseSeconds = 5;
    static readonly TimeSpan HangDuration = TimeSpan.FromMinutes(5);

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Another_member_becomes_leader_within_seconds_and_active_leases_survive()
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 3, Token);
        var old = await cluster.LeaderAsync(Token);
        var others = cluster.Members.Where(member => member != old).ToArray();
        var lease = await new Lease.LeaseClient(others[0].Channel).LeaseGrantAsync(
            new() { TTL = LeaseSeconds },
            cancellationToken: Token
        );
        using var stop = new CancellationTokenSource();
        var renewals = RenewAsync(others[0], lease.ID, stop.Token);

        var oldId = await IdAsync(old);
        using var strace = Shell.Start(
            new ProcessStartInfo(
                "strace",
                [
                    "-f",
                    "-qq",
                    "-p",
                    $"{old.ProcessId}",
                    "-e",
                    "trace=fdatasync",
                    "-e",
                    $"inject=fdatasync:delay_enter={HangDuration.TotalMicroseconds:F0}",
                    "-o",
                    "/dev/null",
                ]
            )
        );
        try
        {
            var kv = new KV.KVClient(others[1].Channel);
            var started = Stopwatch.GetTimestamp();
            // The writes make the leader block in fdatasync. They still commit, because the other two members persist
            // them and form a quorum.
            while ((await others[1].StatusAsync(Token)).Leader == oldId)
            {
                await PutAsync(kv);
                Assert.True(
                    Stopwatch.GetElapsedTime(started) < TimeSpan.FromSeconds(90),
                    "the member with the hanging disk is still the leader"
                );
                await Task.Delay(50, Token);
            }
            output.WriteLine($"new leader after {Stopwatch.GetElapsedTime(started).TotalMilliseconds:F0} ms");
            started = Stopwatch.GetTimestamp();
            while (Stopwatch.GetElapsedTime(started) < TimeSpan.FromSeconds(3 * LeaseSeconds))
            {
                await PutAsync(kv);
                await Task.Delay(200, Token);
            }
            var left = await new Lease.LeaseClient(others[1].Channel).LeaseTimeToLiveAsync(
                new() { ID = lease.ID },
                cancellationToken: Token
            );
            Assert.InRange(left.TTL, 0, LeaseSeconds);
        }
        finally
        {
            // The injected delay stops when strace exits.
            strace.Kill();
            await strace.WaitForExitAsync(CancellationToken.None);
            await stop.CancelAsync();
            await renewals;
        }
    }

    static async Task<ulong> IdAsync(MemberProcess member) => (await member.StatusAsync(Token)).Header.MemberId;

    static async Task PutAsync(KV.KVClient kv)
    {
        try
        {
            await kv.PutAsync(
                new() { Key = ByteString.CopyFromUtf8("k") },
                deadline: DateTime.UtcNow.AddSeconds(10),
                cancellationToken: Token
            );
        }
        catch (RpcException exception)
            when (exception.StatusCode is StatusCode.Unavailable or StatusCode.DeadlineExceeded)
        {
            // The outcome of the write is unknown after the leader change.
        }
    }

    static async Task RenewAsync(MemberProcess member, long lease, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                using var stream = new Lease.LeaseClient(member.Channel).LeaseKeepAlive(
                    deadline: DateTime.UtcNow.AddSeconds(2),
                    cancellationToken: CancellationToken.None
                );
                await stream.RequestStream.WriteAsync(new() { ID = lease }, CancellationToken.None);
                await stream.ResponseStream.MoveNext(CancellationToken.None);
                await Task.Delay(TimeSpan.FromSeconds(1), CancellationToken.None);
            }
            catch (RpcException)
            {
                // Retry immediately, as real clients do.
            }
        }
    }
}
