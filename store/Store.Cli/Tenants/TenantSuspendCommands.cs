using System.CommandLine;
using Store.Protocol.Tenants;

namespace Store.Cli.Tenants;

/// <summary>Implements <c>store tenant suspend</c> and <c>store tenant resume</c>.</summary>
static class TenantSuspendCommands
{
    const string SuspendDescription = """
        Reject all requests of a tenant until it is resumed.

        The tenant's streams are closed. Its keys are kept, and its leases do not expire. Root can still read, export,
        restore, move and delete the tenant.
        """;

    const string ResumeDescription = """
        Serve a suspended tenant again.

        The tenant's leases start over with their full TTL.
        """;

    public static Command SuspendCommand() => Create("suspend", SuspendDescription, suspends: true);

    public static Command ResumeCommand() => Create("resume", ResumeDescription, suspends: false);

    static Command Create(string name, string description, bool suspends) =>
        new Command(name, description) { TenantCommands.Name }.WithTenantAction(run => RunAsync(run, suspends));

    static async Task<int> RunAsync(TenantInvocation run, bool suspends)
    {
        // The change would have no effect on the cluster that serves the tenant.
        await run.RejectIfMovingAsync((await run.GetAsync()).Tenant);
        var request = new TenantUpdateRequest { Name = run.Name, Suspended = suspends };
        if (!suspends)
            request.SuspendedByOwner = false;
        var response = await run.CallAsync((tenants, options) => tenants.UpdateAsync(request, options));
        if (!suspends)
            await run.WarnIfManagedAsync(response.Tenant);
        var verb = suspends ? "Suspended" : "Resumed";
        return run.Report(response, $"{verb} tenant {TenantFormat.Name(response.Tenant)}.");
    }
}
