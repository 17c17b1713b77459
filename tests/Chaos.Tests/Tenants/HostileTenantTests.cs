using Xunit;

namespace Chaos.Tests;

/// <summary>Tenants attack three members with a memory budget of 512 MiB. README.md describes the runs.</summary>
public sealed class HostileTenantTests(ITestOutputHelper output) : IAsyncLifetime
{
    const int Members = 3;
    const int BudgetMebibytes = 512;

    TenantCluster cluster = null!;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        cluster = await TenantCluster.StartAsync(Members, tls: false, Token, $"--memory-budget={BudgetMebibytes}MiB");
        await cluster.CreateTenantAsync(Bystanders.TenantName);
    }

    public ValueTask DisposeAsync() => cluster.DisposeAsync();

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [Soak(Shard.HostileTenants)]
    public Task A_few_attackers_stop_neither_a_member_nor_another_tenant_nor_root(int attackers) =>
        RunAsync(attackers, TimeSpan.FromMinutes(7.5));

    [Fact]
    [Soak(Shard.ManyHostileTenants)]
    public Task Ten_attackers_stop_neither_a_member_nor_another_tenant_nor_root() =>
        RunAsync(attackers: 10, TimeSpan.FromMinutes(15));

    async Task RunAsync(int attackers, TimeSpan duration)
    {
        var attacks = new Attackers(Attack: null, duration, Seeds.One()).RunAsync(cluster, attackers);
        var bystanders = new Bystanders(cluster);
        await bystanders.RunDuringAsync(attacks);
        output.WriteLine($"{bystanders}\nattackers: {await attacks}");
        AssertServed(bystanders);
    }

    void AssertServed(Bystanders bystanders)
    {
        foreach (var member in cluster.Members.Members)
        {
            Assert.True(member.IsRunning, $"{member.Name} has exited.\n{member.LogTail()}");
            Assert.DoesNotContain(nameof(OutOfMemoryException), member.Log(), StringComparison.Ordinal);
            Assert.InRange(member.PeakResidentBytes(), 0, BudgetMebibytes << 20);
        }
        Assert.All([bystanders.Light, bystanders.Occasional, bystanders.Root], outcomes =>
            Assert.True(outcomes is { Errors.IsEmpty: true, Successes: > 0 }, outcomes.ToString())
        );
    }
}
