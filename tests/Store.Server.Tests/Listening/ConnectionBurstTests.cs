using System.Globalization;
using LocalCluster;
using Store.Node.Memory;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Many TLS connections at once, as from API servers after a restart. CONNECTION_BURST sets how
/// many.</summary>
[Trait("Length", "Long")]
public sealed class ConnectionBurstTests(ITestOutputHelper output)
{
    static readonly int Connections = int.Parse(
        Environment.GetEnvironmentVariable("CONNECTION_BURST") ?? "1200",
        CultureInfo.InvariantCulture
    );

    [Fact]
    public Task All_connections_of_a_burst_are_served() => BurstAsync();

    /// <summary>Needs a quiet machine: a client that is starved of CPU looks idle, and is displaced.</summary>
    [Fact(Explicit = true)]
    public Task All_connections_of_a_burst_are_served_by_a_member_that_cannot_hold_them_all() =>
        BurstAsync($"--memory-budget={Math.Max(MemoryBudget.LeastBytes, Connections * (256L << 10))}");

    async Task BurstAsync(params string[] flags)
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        await using var store = await StoreUnderTest.StartAsync(cancellationToken, ["--auto-tls", .. flags]);
        var result = await Shell.RunAsync(
            "h2load",
            [$"--clients={Connections}", $"--requests={Connections}", store.Url + "/version"],
            environment: null,
            TimeSpan.FromMinutes(5),
            cancellationToken: cancellationToken
        );
        output.WriteLine(result.Output);
        Assert.Contains($" {Connections} succeeded, 0 failed", result.Output, StringComparison.Ordinal);
    }
}
