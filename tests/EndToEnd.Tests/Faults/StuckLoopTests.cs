using System.Diagnostics;
using System.Net;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Blocks the leader's replica thread while it applies an entry. The test uses strace to delay the thread when it reads
/// an uncached row from disk.
/// </summary>
public sealed class StuckLoopTests
{
    static readonly ByteString Key = ByteString.CopyFromUtf8("cold");

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_stuck_leader_is_replaced_and_fails_livez_until_it_resumes()
    {
        await using var cluster = await LoopbackCluster.StartAsync(
            Product.Store,
            3,
            Token,
            null,
            "--memory-budget=256MiB"
        );
        await WriteColdRowAsync(await cluster.LeaderAsync(Token));
        var stuck = await cluster.LeaderAsync(Token);
        var other = cluster.Members.First(member => member != stuck);

        using var strace = await BlockReadsAsync(stuck);
        try
        {
            using var blocked = new KV.KVClient(stuck.Channel).PutAsync(
                new() { Key = Key, PrevKv = true },
                cancellationToken: Token
            );
            await Wait.UntilAsync(
                async () => await LivezAsync(stuck) == HttpStatusCode.ServiceUnavailable,
                TimeSpan.FromSeconds(45)
            );
            await new KV.KVClient(other.Channel).PutAsync(new() { Key = Key }, cancellationToken: Token);
            Assert.NotEqual(await IdAsync(stuck), (await other.StatusAsync(Token)).Leader);
            Assert.Equal(HttpStatusCode.OK, await LivezAsync(other));
        }
        finally
        {
            strace.Kill();
            await strace.WaitForExitAsync(CancellationToken.None);
        }
        await Wait.UntilAsync(async () => await LivezAsync(stuck) == HttpStatusCode.OK, TimeSpan.FromSeconds(45));
    }

    /// <summary>
    /// Writes a row and ensures that the next read of it goes to disk. Additional writes evict the row from the caches,
    /// and a defragmentation flushes it to disk.
    /// </summary>
    static async Task WriteColdRowAsync(MemberProcess member)
    {
        var (kv, value) = (new KV.KVClient(member.Channel), ByteString.CopyFrom(new byte[200_000]));
        await kv.PutAsync(new() { Key = Key, Value = value }, cancellationToken: Token);
        for (var n = 0; n < 200; n++)
            await kv.PutAsync(
                new() { Key = ByteString.CopyFromUtf8($"k{n}"), Value = value },
                cancellationToken: Token
            );
        await new Maintenance.MaintenanceClient(member.Channel).DefragmentAsync(new(), cancellationToken: Token);
    }

    static async Task<Process> BlockReadsAsync(MemberProcess member)
    {
        var thread = Directory
            .GetDirectories($"/proc/{member.ProcessId}/task")
            .First(task => File.ReadAllText($"{task}/comm") == "replica\n");
        var arguments = $"-qq -p {Path.GetFileName(thread)} -e trace=pread64 -e inject=pread64:delay_enter=120s";
        var strace = Shell.Start(new ProcessStartInfo("strace", [.. arguments.Split(' '), "-o", "/dev/null"]));
        await Wait.UntilAsync(async () =>
            !(await File.ReadAllTextAsync($"{thread}/status", Token)).Contains(
                "TracerPid:\t0",
                StringComparison.Ordinal
            )
        );
        return strace;
    }

    static async Task<ulong> IdAsync(MemberProcess member) => (await member.StatusAsync(Token)).Header.MemberId;

    static async Task<HttpStatusCode> LivezAsync(MemberProcess member)
    {
        using var http = new HttpClient();
        using var response = await http.GetAsync(new Uri($"{member.ClientUrl}/livez"), Token);
        return response.StatusCode;
    }
}
