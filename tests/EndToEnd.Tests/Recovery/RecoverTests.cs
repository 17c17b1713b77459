using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>Tests <c>store recover</c> after two of three members are lost, without Kubernetes.</summary>
public sealed partial class RecoverTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Recover_finds_the_most_up_to_date_directory_and_recovers_from_it_after_confirmation()
    {
        var started = DateTimeOffset.UtcNow;
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 3, Token);
        // The lagging member must be a follower, so that it only lacks log entries. A killed leader would also have a
        // different term than the other members.
        var leader = await cluster.LeaderAsync(Token);
        var behind = cluster.Members.First(member => member != leader);
        var ahead = cluster.Members.First(member => member != leader && member != behind);
        await PutAsync(leader, 20);
        behind.Kill();
        await PutAsync(leader, 50);
        leader.Kill();
        var written = DateTimeOffset.FromUnixTimeMilliseconds(await LastWriteAsync(ahead));
        Assert.InRange(written, started, DateTimeOffset.UtcNow);
        // Restarting a member that has no quorum must not change its last write time.
        ahead.Kill();
        ahead.Start();
        Assert.Equal(written.ToUnixTimeMilliseconds(), await LastWriteAsync(ahead));
        ahead.Kill();

        var compared = await RecoverAsync($"--data-dir={behind.DataDirectory}", $"--data-dir={ahead.DataDirectory}");
        Assert.Equal(0, compared.ExitCode);
        Assert.Contains($"{ahead.Name} is the most up to date", compared.Output, StringComparison.Ordinal);
        var json = await RecoverAsync(
            $"--data-dir={behind.DataDirectory}",
            $"--data-dir={ahead.DataDirectory}",
            "-o",
            "json"
        );
        var best = System.Text.Json.JsonElement.Parse(json.Output).GetProperty("usable")[0];
        Assert.Equal(ahead.Name, best.GetProperty("member").GetString());

        var prompted = await RecoverAsync($"--data-dir={ahead.DataDirectory}");
        Assert.Equal(1, prompted.ExitCode);
        Assert.Contains("No confirmation", prompted.Output, StringComparison.Ordinal);
        foreach (var lost in new[] { behind, leader })
            Assert.Contains(
                $"{lost.Name} ({lost.PeerUrl}): will be removed",
                prompted.Output,
                StringComparison.Ordinal
            );
        // The reported revision must match the member's revision after the recovery, even though the writes exist only
        // in the WAL and were never flushed to the state files.
        Assert.Equal("71", ReportedState().Match(prompted.Output).Groups["revision"].Value);

        var confirmed = await RecoverAsync("yes\n", [$"--data-dir={ahead.DataDirectory}"]);
        Assert.Equal((0, ""), (confirmed.ExitCode, confirmed.Error));
        await AssertServesAloneAsync(ahead, 50);

        var again = await RecoverAsync($"--data-dir={behind.DataDirectory}", "--yes");
        Assert.Equal(1, again.ExitCode);
        Assert.Contains($"{ahead.Name} can be reached", again.Error, StringComparison.Ordinal);
    }

    [Fact]
    [Soak(Shard.Faults)]
    public async Task Recovery_is_atomic_when_it_is_killed_at_any_point()
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 3, Token);
        await PutAsync(cluster[0], 30);
        var survivor = cluster[0];
        await survivor.WaitUntilReadyAsync(Token);
        foreach (var member in cluster.Members)
            member.Kill();
        var stopwatch = Stopwatch.StartNew();
        await RecoverAsync($"--data-dir={survivor.DataDirectory}");
        var (step, done) = (stopwatch.Elapsed / 8, false);
        for (var i = 1; i <= 12 && !done; i++)
        {
            using var recovery = Process.Start(
                new ProcessStartInfo(Binaries.Store, ["recover", $"--data-dir={survivor.DataDirectory}", "--yes"])
                {
                    RedirectStandardOutput = true,
                }
            )!;
            recovery.WaitForExit(step * i);
            recovery.Kill();
            await recovery.WaitForExitAsync(Token);
            var found = await RecoverAsync($"--data-dir={survivor.DataDirectory}");
            done = found.ExitCode == 0;
            Assert.Contains(
                done ? "already the only member" : "No confirmation",
                found.Output,
                StringComparison.Ordinal
            );
        }
        if (!done)
            Assert.Equal(0, (await RecoverAsync($"--data-dir={survivor.DataDirectory}", "--yes")).ExitCode);
        await AssertServesAloneAsync(survivor, 30);
    }

    [Fact]
    [Soak(Shard.Faults)]
    public async Task A_wiped_member_and_a_recovering_member_are_reported_as_unusable()
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 3, Token);
        var (wiped, recovering, intact) = (cluster[0], cluster[1], cluster[2]);
        await PutAsync(intact, 20);
        foreach (var member in cluster.Members)
            member.Kill();
        Directory.Delete(wiped.DataDirectory, recursive: true);
        wiped.Start();
        await Wait.UntilAsync(() => File.Exists(Path.Combine(wiped.DataDirectory, "member", "peers")));
        intact.Start();
        await wiped.WaitForExitAsync(TimeSpan.FromSeconds(60));
        Assert.Equal(10, wiped.ExitCode);
        wiped.Start();
        await wiped.WaitForExitAsync(TimeSpan.FromSeconds(60));
        Assert.Equal(10, wiped.ExitCode);
        var wal = Path.Combine(recovering.DataDirectory, "member", "wal");
        await using (var file = File.OpenWrite(Directory.GetFiles(wal, "*.wal").Single()))
            file.Write("damage"u8);
        var earlierLog = recovering.Log().Length;
        recovering.Start();
        // Counting the segments would not do, because a listing can see the old one both before and after it is moved.
        await recovering.WaitForLogAsync("booted member", from: earlierLog);
        recovering.Kill();
        intact.Kill();

        Assert.Matches("(?s)quarantined the previous WAL.*would not serve.*--quarantine", Inspect(recovering));
        Assert.Contains("never received cluster data", Inspect(wiped), StringComparison.Ordinal);
        Assert.Contains("2 of 3 voting members", Inspect(intact), StringComparison.Ordinal);
        var compared = await RecoverAsync([.. cluster.Members.Select(member => $"--data-dir={member.DataDirectory}")]);
        Assert.Matches(
            $"(?s)never received cluster data.*lost log entries.*--quarantine.*Only {intact.Name} is usable",
            compared.Succeeded().Output
        );
        foreach (var member in new[] { wiped, recovering })
            Assert.Equal(1, (await RecoverAsync($"--data-dir={member.DataDirectory}", "--yes")).ExitCode);
    }

    static string Inspect(MemberProcess member) =>
        Shell.Run(Binaries.Store, "inspect", "--data-dir", member.DataDirectory).Succeeded().Output;

    [GeneratedRegex(@"revision (?<revision>\d+), \d+ keys")]
    private static partial Regex ReportedState();

    static Task<ShellResult> RecoverAsync(params string[] arguments) => RecoverAsync(null, arguments);

    static Task<ShellResult> RecoverAsync(string? input, string[] arguments) =>
        Shell.RunAsync(Binaries.Store, ["recover", .. arguments], null, TimeSpan.FromSeconds(60), input);

    /// <summary>
    /// Returns the time of the last write, which the member reports once it knows that there is no leader.
    /// </summary>
    static async Task<long> LastWriteAsync(MemberProcess member)
    {
        var status = await Wait.ForAsync(
            () => member.StatusAsync(Token),
            each => each.Leader == 0,
            isTransient: failure => failure is Grpc.Core.RpcException && member.IsRunning
        );
        return status.LastWriteMs;
    }

    static async Task AssertServesAloneAsync(MemberProcess member, int keys)
    {
        member.Start();
        await member.WaitUntilReadyAsync(Token);
        var list = await new Cluster.ClusterClient(member.Channel).MemberListAsync(
            new() { Linearizable = true },
            cancellationToken: Token
        );
        Assert.Equal([member.Name], list.Members.Select(one => one.Name));
        var found = await new KV.KVClient(member.Channel).RangeAsync(
            new()
            {
                Key = ByteString.CopyFromUtf8("key-"),
                RangeEnd = ByteString.CopyFromUtf8("key."),
                CountOnly = true,
            },
            cancellationToken: Token
        );
        Assert.Equal(keys, found.Count);
        await PutAsync(member, 1);
    }

    static async Task PutAsync(MemberProcess member, int count)
    {
        for (var i = 0; i < count; i++)
        {
            await new KV.KVClient(member.Channel).PutAsync(
                new()
                {
                    Key = ByteString.CopyFromUtf8(string.Create(CultureInfo.InvariantCulture, $"key-{i}")),
                    Value = ByteString.CopyFromUtf8("value"),
                },
                cancellationToken: Token
            );
        }
    }
}
