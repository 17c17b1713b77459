using System.CommandLine;
using Store.Cli.Links;
using Store.Cli.Output;
using Store.Client;
using Store.Protocol;
using Store.Protocol.Replication;
using Store.Protocol.Tenants;
using Store.Telemetry.Logging;

namespace Store.Cli.Tenants;

/// <summary>Implements <c>store tenant show</c>.</summary>
static class TenantShowCommand
{
    public static Command Create() =>
        new Command("show", "Show a tenant's users, usage, limits and most recent operation.")
        {
            TenantCommands.Name,
        }.WithTenantAction(RunAsync);

    static async Task<int> RunAsync(TenantInvocation run)
    {
        var response = await run.GetAsync();
        if (run.IsJson)
            run.WriteJson(response);
        else
            TextTable.WriteFields(
                run.Out,
                [.. Rows(response.Tenant), .. MoveRows(response.Tenant, await run.FindMoveAsync(response.Tenant))]
            );
        return 0;
    }

    static string[][] Rows(TenantInfo tenant) =>
        [
            ["Name:", TenantFormat.Name(tenant)],
            ["State:", TenantFormat.State(tenant)],
            ["Managed by:", ControlCharacters.Escape(tenant.Owner)],
            ["Users:", TenantFormat.Users(tenant)],
            ["Role:", ControlCharacters.Escape(tenant.Role) + (tenant.IsRoleTenant ? " (role tenant)" : "")],
            ["Prefix for root:", ShellWords.Quote(tenant.Prefix.Span)],
            // The history commands accept binary keys only in hex.
            ["Prefix in hex:", tenant.IsRoleTenant ? "" : ChangeFormat.Key(tenant.Prefix)],
            ["Server names:", string.Join(", ", tenant.Endpoint?.ServerNames ?? [])],
            ["Keys:", $"{tenant.Keys}"],
            ["Leases:", $"{tenant.Leases}"],
            ["Used:", TenantFormat.Data(tenant)],
            ["Memory:", TenantFormat.Memory(tenant)],
            ["History:", ByteSize.FormatBinary(tenant.HistoryBytes)],
            ["Compaction point:", tenant.CompactRevision > 0 ? $"{tenant.CompactRevision}" : "none"],
            ["Oldest revision:", $"{tenant.OldestRevision}"],
            .. TenantFormat.LimitRows(tenant.EffectiveLimits, tenant.Limits),
            ["Operation:", tenant.Operation is { } operation ? Describe(operation) : ""],
            ["Failure:", ControlCharacters.Escape(tenant.Operation?.Failure ?? "")],
        ];

    static string[][] MoveRows(TenantInfo tenant, LinkStatus? move) =>
        move is not null ? LinkFormat.Fields(move)
        : tenant.State == TenantState.Receiving
            ?
            [
                ["Link:", "none; this cluster is a standby, or a promotion has interrupted the move"],
            ]
        : [];

    static string Describe(TenantOperation operation)
    {
        var kind = operation.State switch
        {
            TenantState.Restoring => $"restore to revision {operation.To?.Revision}",
            TenantState.Importing => "import",
            TenantState.Receiving => "move to this cluster",
            TenantState.Moved => "move to another cluster",
            _ => "deletion",
        };
        var progress =
            operation.EndRevision > 0
                ? $"ended at revision {operation.EndRevision}"
                : $"started at revision {operation.StartRevision}";
        return operation.State is TenantState.Receiving or TenantState.Moved
            ? $"{kind}, {progress}"
            : $"{kind}, {progress}, keys changed: {operation.ChangedKeys}";
    }
}
