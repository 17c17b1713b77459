using System.CommandLine;
using Store.Protocol;
using Store.Protocol.Tenants;
using Store.Telemetry.Logging;

namespace Store.Cli.Tenants;

/// <summary>Implements <c>store tenant create</c> and <c>store tenant update</c>.</summary>
static class TenantEditCommands
{
    const string CreateDescription = $"""
        Create a tenant.

        For example:
          store tenant create shop --quota 500MiB --add-user shop-apiserver

        A user that does not exist is created without a password, so it can authenticate only with a client certificate.
        To use a password, run 'etcdctl user add' first.
        {LimitOptions.SyntaxHelp}
        """;

    const string UpdateDescription = $"""
        Change a tenant's limits, users or endpoint.

        For example:
          store tenant update shop --quota 1GiB --add-user shop-backup

        Settings that are not specified are left unchanged. A quota below the current usage is accepted, and blocks
        growth.
        {LimitOptions.SyntaxHelp}
        """;

    static readonly Option<string[]> AddUsers = new("--add-user")
    {
        HelpName = "USER",
        Description = "etcd user, or common name of a client certificate, to assign to the tenant. Can be repeated.",
    };

    static readonly Option<string[]> RemoveUsers = new("--remove-user")
    {
        HelpName = "USER",
        Description = "User to remove from the tenant. Can be repeated.",
    };

    static readonly Option<bool> ReuseCredentials = new("--reuse-credentials")
    {
        Description = "Accept users that have belonged to another tenant. Their existing credentials stay valid.",
    };

    public static Command CreateCommand() =>
        new Command("create", CreateDescription) { TenantCommands.Name }.WithTenantAction(
            CreateAsync,
            [AddUsers, ReuseCredentials, .. LimitOptions.All, .. EndpointOptions.All]
        );

    public static Command UpdateCommand() =>
        new Command("update", UpdateDescription) { TenantCommands.Name }.WithTenantAction(
            UpdateAsync,
            [
                AddUsers,
                RemoveUsers,
                ReuseCredentials,
                .. LimitOptions.All,
                .. EndpointOptions.All,
                EndpointOptions.RemoveClientCA,
                EndpointOptions.Remove,
            ]
        );

    static async Task<int> CreateAsync(TenantInvocation run)
    {
        var request = new TenantCreateRequest
        {
            Name = run.Name,
            Limits = LimitOptions.Read(run.Parsed),
            Users = { run.Parsed.GetValue(AddUsers) ?? [] },
            ReuseCredentials = run.Has(ReuseCredentials),
            Endpoint = EndpointOptions.Read(run.Parsed, current: null),
        };
        var response = await run.CallAsync((tenants, options) => tenants.CreateAsync(request, options));
        return await ReportAsync(run, "Created", response);
    }

    static async Task<int> UpdateAsync(TenantInvocation run)
    {
        var request = new TenantUpdateRequest
        {
            Name = run.Name,
            Limits = LimitOptions.Read(run.Parsed),
            AddUsers = { run.Parsed.GetValue(AddUsers) ?? [] },
            RemoveUsers = { run.Parsed.GetValue(RemoveUsers) ?? [] },
            ReuseCredentials = run.Has(ReuseCredentials),
            Endpoint = EndpointOptions.Read(run.Parsed, (await run.GetAsync()).Tenant.Endpoint),
        };
        if (request is { Limits: null, AddUsers: [], RemoveUsers: [], Endpoint: null })
            throw new ConfigurationException("nothing to change; see 'store tenant update --help'");
        var response = await run.CallAsync((tenants, options) => tenants.UpdateAsync(request, options));
        return await ReportAsync(run, "Updated", response);
    }

    static async Task<int> ReportAsync(TenantInvocation run, string verb, TenantResponse response)
    {
        var tenant = response.Tenant;
        var quota = tenant.EffectiveLimits?.QuotaBytes ?? -1;
        if (run.IsJson)
            run.WriteJson(response);
        else
            await run.Out.WriteLineAsync(
                $"{verb} tenant {TenantFormat.Name(tenant)} (quota: {TenantFormat.Size(quota)}, users:"
                    + $" {TenantFormat.Users(tenant)})."
            );
        if (quota > 0 && tenant.UsedBytes >= quota)
            await run.Error.WriteLineAsync(
                $"warning: the tenant uses {ByteSize.FormatBinary(tenant.UsedBytes)}, so it cannot create keys until it"
                    + " is below its quota"
            );
        await run.WarnIfManagedAsync(tenant);
        await run.WarnIfOvercommittedAsync();
        return 0;
    }
}
