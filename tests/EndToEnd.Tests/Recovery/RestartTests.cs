using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Verifies that restarts are fast, because scripts and test suites restart a member and use it immediately.
/// </summary>
public sealed partial class RestartTests
{
    const int Restarts = 3;

    /// <summary>The number of failed connection attempts after which the leader's backoff exceeds one second.</summary>
    const int FailuresUntilLongBackoff = 7;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>
    /// After a crash, the rest of the log can replace the stored attributes. A member that relied on them kept the
    /// version of an earlier rollback (seed 580902681 of the upgrade in the chaos suite).
    /// </summary>
    [Fact]
    public async Task A_member_publishes_its_attributes_even_if_its_stored_state_has_the_same_ones()
    {
        const string published = "published local member";
        await using var member = await MemberProcess.StartSingleAsync();
        await member.WaitForLogAsync(published);
        await member.StopAsync();
        var logLength = member.Log().Length;

        member.Start();

        await member.WaitForLogAsync(published, logLength, TimeSpan.FromSeconds(30));
    }

    /// <summary>
    /// Startup time depends on the build and the machine, so the test checks only that a follower does not take much
    /// longer than a standalone member. The fastest of several restarts is used for the comparison.
    /// </summary>
    [Fact]
    [Soak(Shard.Faults)]
    public async Task A_restarted_follower_becomes_ready_almost_as_fast_as_a_standalone_member()
    {
        await using var singleMember = await LoopbackCluster.StartAsync(Product.Store, 1, Token);
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 3, Token);
        var leader = await cluster.LeaderAsync(Token);
        var follower = cluster.Members.First(member => member != leader);
        var (standalone, inCluster) = (TimeSpan.MaxValue, TimeSpan.MaxValue);
        for (var i = 0; i < Restarts || (i < 5 * Restarts && inCluster > LimitFor(standalone)); i++)
        {
            Assert.Equal(0, await singleMember[0].StopAsync());
            standalone = Min(standalone, await StartAsync(singleMember[0]));
            var failures = await FailuresAsync(leader);
            Assert.Equal(0, await follower.StopAsync());
            await Wait.UntilAsync(async () => await FailuresAsync(leader) >= failures + FailuresUntilLongBackoff);
            inCluster = Min(inCluster, await StartAsync(follower));
        }
        TestContext.Current.TestOutputHelper?.WriteLine($"standalone: {standalone}, in a cluster: {inCluster}");
        Assert.InRange(inCluster, TimeSpan.Zero, LimitFor(standalone));
    }

    /// <summary>
    /// Returns the maximum acceptable startup time of a follower. The limit scales with the startup time of a
    /// standalone member, because the gap between the two grows on a busy machine.
    /// </summary>
    static TimeSpan LimitFor(TimeSpan standalone) =>
        standalone == TimeSpan.MaxValue ? standalone : standalone * 1.5 + TimeSpan.FromMilliseconds(250);

    static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    /// <summary>
    /// Starts the member and returns the time until it serves linearizable reads. The member is polled over HTTP,
    /// because a gRPC client would back off for a second between attempts.
    /// </summary>
    static async Task<TimeSpan> StartAsync(MemberProcess member)
    {
        using var http = new HttpClient();
        var started = Stopwatch.GetTimestamp();
        member.Start();
        await Wait.ForAsync(
            () => http.GetAsync(member.ClientUrl + "/readyz", Token),
            response => response.IsSuccessStatusCode,
            isTransient: failure => failure is HttpRequestException
        );
        return Stopwatch.GetElapsedTime(started);
    }

    static async Task<double> FailuresAsync(MemberProcess leader)
    {
        using var http = new HttpClient();
        var metrics = await http.GetStringAsync(leader.ClientUrl + "/metrics", Token);
        return Failures().Matches(metrics).Sum(m => double.Parse(m.Groups[1].Value, CultureInfo.InvariantCulture));
    }

    [GeneratedRegex(@"^etcd_network_peer_sent_failures_total\{.*\} (\S+)$", RegexOptions.Multiline)]
    private static partial Regex Failures();
}
