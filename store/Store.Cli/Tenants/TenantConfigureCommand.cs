using System.CommandLine;
using Store.Cli.Options;
using Store.Cli.Output;
using Store.Protocol.Tenants;

namespace Store.Cli.Tenants;

/// <summary>Implements <c>store tenant configure</c>.</summary>
static class TenantConfigureCommand
{
    const string Description = $"""
        Show or change the cluster's default limits and its other tenant settings.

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

    static readonly Option<string> MaxSourceRevision = new("--max-source-revision")
    {
        HelpName = "REVISION",
        Description = "Highest revision that the source of an import or move may have. 0 selects the default.",
    };

    public static Command Create() =>
        new Command("configure", Description).WithTenantAction(
            RunAsync,
            [RoleTenants, MaxSourceRevision, .. LimitOptions.All, Vocabulary.Yes]
        );

    static async Task<int> RunAsync(TenantInvocation run)
    {
        var change = new TenantSettings { DefaultLimits = LimitOptions.Read(run.Parsed) };
        if (run.Parsed.GetResult(RoleTenants) is { Implicit: false })
            change.RoleTenants = run.Has(RoleTenants);
        if (run.Parsed.GetNumber(MaxSourceRevision) is { } revision)
            change.MaxSourceRevision = revision;
        if (change is { HasRoleTenants: true, RoleTenants: false } && !await ConfirmDisablingAsync(run))
            return run.Decline();
        if (change.CalculateSize() > 0)
            await run.CallAsync((tenants, options) => tenants.ConfigureAsync(new() { Settings = change }, options));
        var list = await run.CallAsync((tenants, options) => tenants.ListAsync(new() { Limit = 1 }, options));
        if (run.IsJson)
            run.WriteJson(new TenantConfigureResponse { Header = list.Header, Settings = list.Settings });
        else
            TextTable.Write(
                run.Out,
                [
                    ["Role tenants:", list.Settings.RoleTenants ? "enabled" : "disabled"],
                    .. TenantFormat.LimitRows(list.Settings.DefaultLimits, list.ConfiguredDefaultLimits),
                    ["Source revision:", $"at most {list.Settings.MaxSourceRevision}"],
                ]
            );
        await run.WarnIfOvercommittedAsync();
        return 0;
    }

    static async Task<bool> ConfirmDisablingAsync(TenantInvocation run)
    {
        if (run.Has(Vocabulary.Yes))
            return true;
        var count = (await TenantListCommand.ListAsync(run)).Tenants.Count(tenant => tenant.IsRoleTenant);
        return count == 0
            || run.Confirm(
                $"This removes {count} role {(count == 1 ? "tenant" : "tenants")}, including limits and endpoints. The"
                    + " roles and keys are kept. Disable role tenants?"
            );
    }
}
