using Store.Node.Memory;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Opens many TLS connections at once, as API servers do after a restart.</summary>
[Tier2]
[AlsoInSoak(Shard.Hostile)]
public sealed class ConnectionBurstTests(ITestOutputHelper output)
{
    static readonly int Connections = Selection.Size(normal: 1200, soak: 8000);

    [Fact]
    [Soak(Shard.Hostile)]
    public Task All_connections_in_a_burst_are_served() => BurstAsync();

    /// <summary>
    /// Requires an otherwise idle machine, because a CPU-starved client appears idle and its connection is evicted.
    /// </summary>
    [Fact]
    [Soak(Shard.Hostile)]
    public Task All_connections_in_a_burst_are_served_even_if_the_burst_exceeds_the_connection_limit() =>
        BurstAsync($"--memory-budget={Math.Max(MemoryBudget.MinBytes, Connections * (256L << 10))}");

    async Task BurstAsync(params string[] flags)
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        await using var store = await MemberProcess.StartSingleAsync(["--auto-tls", .. flags]);
        var result = await Shell.RunAsync(
            "h2load",
            [$"--clients={Connections}", $"--requests={Connections}", store.ClientUrl + "/version"],
            environment: null,
            TimeSpan.FromMinutes(5),
            cancellationToken: cancellationToken
        );
        output.WriteLine(result.Output);
        Assert.Contains($" {Connections} succeeded, 0 failed", result.Output, StringComparison.Ordinal);
    }
}
