using System.CommandLine;
using Store.Protocol.Tenants;

namespace Store.History.Cli.Tenants;

/// <summary>Implements <c>store tenant configure</c>.</summary>
static class TenantConfigureCommand
{
    const string Description = $"""
        Show or change the cluster's default limits and its role tenant setting.

        For example:
          store tenant configure --role-tenants --quota 1GiB

        The default limits apply to every existing and future tenant that has no limit of its own.
        {LimitOptions.SyntaxHelp}
        """;

    static readonly Option<bool> RoleTenants = new("--role-tenants")
    {
        Description =
            "Treat each role whose only permission is readwrite on one prefix as a tenant, as Kamaji requires. Disable"
            + " with --role-tenants=false.",
    };

    public static Command Create() =>
        new Command("configure", Description).WithTenantAction(RunAsync, [RoleTenants, .. LimitOptions.All]);

    static async Task<int> RunAsync(TenantInvocation run)
    {
        var change = new TenantSettings { DefaultLimits = LimitOptions.Read(run.Parsed) };
        if (run.Parsed.GetResult(RoleTenants) is { Implicit: false })
            change.RoleTenants = run.Has(RoleTenants);
        if (change.CalculateSize() > 0)
            await run.CallAsync((tenants, options) => tenants.ConfigureAsync(new() { Settings = change }, options));
        var list = await run.CallAsync((tenants, options) => tenants.ListAsync(new() { Limit = 1 }, options));
        if (run.IsJson)
            run.WriteJson(new TenantConfigureResponse { Header = list.Header, Settings = list.Settings });
        else
            TenantFormat.WriteTable(
                run.Out,
                [
                    ["Role tenants:", list.Settings.RoleTenants ? "enabled" : "disabled"],
                    .. TenantFormat.LimitRows(list.Settings.DefaultLimits, list.ConfiguredDefaultLimits),
                ]
            );
        await run.WarnIfOvercommittedAsync();
        return 0;
    }
}
