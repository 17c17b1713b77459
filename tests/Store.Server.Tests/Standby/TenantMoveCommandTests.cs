using Xunit;

namespace Store.Server.Tests;

/// <summary>Runs <c>store tenant move</c> against two real clusters.</summary>
[Tier2]
public sealed class TenantMoveCommandTests
{
    [Fact]
    [Soak(Shard.Standby)]
    public async Task A_move_resumes_after_an_outage_and_other_commands_explain_its_states()
    {
        await using var a = await LinkedSite.StartAsync();
        await using var b = await LinkedSite.StartAsync();
        var shop = await a.Cluster.CreateTenantAsync("shop");
        await shop.PutAsync("title", "Shop");
        var snapshot = Path.Combine(a.Credentials, "shop.db");
        await a.RunAsync($"tenant export shop {snapshot}");
        string[] blocked = [$"export shop {snapshot}", $"import shop {snapshot} --replace", "restore shop --at 1m"];

        await b.PrintsAsync(
            $"tenant move shop --from {a.AsSource}",
            "To switch over: store tenant move shop --promote"
        );
        await b.PrintsAsync("tenant show shop", "(?s)State: +Receiving.*move to this cluster.*Link: +following");
        foreach (var command in blocked.Append("delete shop --yes"))
            await b.FailsAsync($"tenant {command}", "is moving to this cluster; .* --promote or --cancel");

        await shop.PutAsync("title", "Moved");
        a.Link.Partition();
        await b.FailsAsync(
            "tenant move shop --promote --timeout 100ms",
            "timed out .*switching over.* run the command again"
        );
        a.Link.Heal();
        await b.PrintsAsync("tenant move shop --promote", "moved to this cluster");
        Assert.Equal("Moved", await (await b.Cluster.ConnectAsync("shop")).GetAsync("title"));
        await b.FailsAsync($"tenant move shop --from {a.AsSource}", "already moved .* nothing was copied");
        await b.FailsAsync("tenant move shop --cancel", "already moved");

        await a.PrintsAsync("tenant list", "shop +Moved");
        foreach (var command in blocked)
            await a.FailsAsync($"tenant {command}", "has moved to another cluster");
        Assert.Equal(1, (await a.TryAsync("tenant unfence shop")).ExitCode);
        await a.PrintsAsync("tenant unfence shop --yes", "is active again");
        Assert.Equal("Moved", await shop.GetAsync("title"));
    }

    [Fact]
    public async Task A_dry_run_and_a_canceled_move_leave_no_tenant_behind()
    {
        await using var a = await LinkedSite.StartAsync();
        await using var b = await LinkedSite.StartAsync();
        await (await a.Cluster.CreateTenantAsync("shop")).PutAsync("title", "Shop");
        var move = $"tenant move store --from {a.AsSource} --from-tenant shop";

        await b.FailsAsync("tenant move store --dry-run", "--dry-run requires --from");
        await b.FailsAsync("tenant move store --promote", "is not moving to this cluster");
        await b.FailsAsync($"tenant move store --from {a.AsSource}", "cannot replicate tenant store at .*not found");
        await b.PrintsAsync($"{move} --dry-run --promote", "Nothing was changed");
        await b.PrintsAsync("tenant list", "No tenants");
        await b.RunAsync(move);
        await b.PrintsAsync("tenant move store --cancel", "Canceled the move");
        await b.PrintsAsync("tenant list", "No tenants");

        await b.PrintsAsync($"{move} --promote", "Tenant store has moved");
        await a.PrintsAsync("tenant delete shop", "(?s)The tenant has moved.*Deleted tenant shop", input: "y\n");
    }
}
