using System.CommandLine;
using Store.Cli.Options;
using Store.Protocol.Tenants;
using Store.Telemetry.Logging;

namespace Store.Cli.Tenants;

/// <summary>Implements <c>store tenant delete</c>.</summary>
static class TenantDeleteCommand
{
    const string Description = """
        Delete a tenant with its keys and leases.

        If the tenant has keys, the command prompts for confirmation. It then waits until the tenant is gone. The
        deletion continues if the command is interrupted. The tenant's users are kept, but lose their access to it.
        """;

    public static Command Create() =>
        new Command("delete", Description) { TenantCommands.Name }.WithTenantAction(RunAsync, Vocabulary.Yes);

    static async Task<int> RunAsync(TenantInvocation run)
    {
        var tenant = (await run.GetAsync()).Tenant;
        var isConfirmed = run.Has(Vocabulary.Yes);
        if (tenant.State != TenantState.Moved)
            await run.RejectIfMovingAsync(tenant);
        await run.WarnIfManagedAsync(tenant);
        if (!isConfirmed && tenant is { Keys: > 0, State: not TenantState.Deleting })
        {
            // The source cannot know whether the switchover has completed, and the target can still cancel it.
            if (tenant.State == TenantState.Moved)
                await run.Out.WriteLineAsync("The tenant has moved. Check that it is active in the other cluster.");
            isConfirmed = run.Confirm(
                $"Tenant {TenantFormat.Name(tenant)} has {tenant.Keys} {(tenant.Keys == 1 ? "key" : "keys")}"
                    + $" ({ByteSize.FormatBinary(tenant.UsedBytes)}). Delete the tenant and its data?"
            );
            if (!isConfirmed)
            {
                await run.Out.WriteLineAsync("Nothing was deleted.");
                return 1;
            }
        }
        // Without confirmation, the member rejects the request if a key has been written since the check above.
        var request = new TenantDeleteRequest { Name = run.Name, WithData = isConfirmed };
        var response = await run.CallAsync((tenants, options) => tenants.DeleteAsync(request, options));
        await run.WaitAsync(current => current.Id != response.Tenant.Id);
        if (run.IsJson)
            run.WriteJson(response);
        else
            await run.Out.WriteLineAsync($"Deleted tenant {TenantFormat.Name(tenant)}.");
        return 0;
    }
}
