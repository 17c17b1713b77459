using System.CommandLine;
using Store.Cli.Output;
using Store.Protocol.Tenants;
using Store.Telemetry.Logging;

namespace Store.Cli.Tenants;

/// <summary>Implements <c>store tenant list</c>.</summary>
static class TenantListCommand
{
    /// <summary>The number of tenants per request, which keeps a response well below gRPC's 4 MiB limit.</summary>
    const int PageSize = 500;

    static readonly string[] Header = ["NAME", "STATE", "KEYS", "USED", "QUOTA", "HISTORY", "LEASES", "USERS"];

    public static Command Create() =>
        new Command("list", "List all tenants with their usage and quotas.").WithTenantAction(RunAsync);

    static async Task<int> RunAsync(TenantInvocation run)
    {
        var list = await ListAsync(run);
        if (run.IsJson)
            run.WriteJson(list);
        else if (list.Tenants.Count == 0)
            await run.Out.WriteLineAsync($"No tenants. To create one, run: {run.Commands.Tenant("create", "NAME")}");
        else
        {
            TextTable.Write(run.Out, [Header, .. list.Tenants.Select(Row)]);
            await run.Out.WriteLineAsync("\n" + TenantFormat.Commitment(list));
        }
        return 0;
    }

    /// <summary>Reads all pages of the tenant list.</summary>
    public static async Task<TenantListResponse> ListAsync(TenantInvocation run)
    {
        var list = new TenantListResponse { More = true };
        while (list.More)
        {
            var request = new TenantListRequest { After = list.Tenants.LastOrDefault()?.Name ?? "", Limit = PageSize };
            var page = await run.CallAsync((tenants, options) => tenants.ListAsync(request, options));
            list.MergeFrom(page);
            list.More = page.More;
        }
        return list;
    }

    static string[] Row(TenantInfo tenant) =>
        [
            TenantFormat.Name(tenant),
            TenantFormat.State(tenant),
            $"{tenant.Keys}",
            ByteSize.FormatBinary(tenant.UsedBytes),
            TenantFormat.Size(tenant.EffectiveLimits.QuotaBytes),
            ByteSize.FormatBinary(tenant.HistoryBytes),
            $"{tenant.Leases}",
            TenantFormat.Users(tenant),
        ];
}
