using System.CommandLine;
using Store.Cli.Links;
using Store.Cli.Options;
using Store.Protocol;
using Store.Protocol.Tenants;

namespace Store.Cli.Tenants;

/// <summary>Implements <c>store tenant unfence</c>.</summary>
static class TenantUnfenceCommand
{
    const string Description = """
        Serve a tenant again that was fenced by a move to another cluster.

        Run the command on the source, and only if the target is lost or its move was canceled with --force. Otherwise,
        both clusters may accept the tenant's writes. Writes that the target has accepted are not copied back.

        On a target whose move was interrupted by a failover, the command serves the copy as it is. Use it only if the
        tenant has been deleted at the source.
        """;

    public static Command Create() =>
        new Command("unfence", Description) { TenantCommands.Name }.WithTenantAction(RunAsync, Vocabulary.Yes);

    static async Task<int> RunAsync(TenantInvocation run)
    {
        var response = await run.GetAsync();
        var name = TenantFormat.Name(response.Tenant);
        var state = response.Tenant.State;
        if (state == TenantState.Active)
            return run.Report(response, $"Tenant {name} is not fenced.");
        var links = new LinkClient(run, run.Name);
        var isInterrupted = state == TenantState.Receiving && links.LinkIn(await links.StatusAsync()) is null;
        if (state != TenantState.Moved && !isInterrupted)
            throw new ConfigurationException($"tenant {name} has not moved to another cluster; its state is {state}");
        var risk = isInterrupted ? "this copy may be incomplete, and another" : "another";
        await run.Error.WriteLineAsync($"warning: {risk} cluster may be serving tenant {name}");
        if (!run.Confirm("Serve it in this cluster again?"))
            return run.Decline();
        await links.PromoteAsync(new() { Force = true });
        return run.Report(await run.GetAsync(), $"Tenant {name} is active again.");
    }
}
