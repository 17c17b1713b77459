using System.CommandLine;
using Grpc.Core;
using Store.Agent;
using Store.History.Connections;
using Store.Protocol;

namespace Store.History.Cli.Tenants;

/// <summary>Defines <c>store tenant</c>, along with the options and setup that its subcommands share.</summary>
public static class TenantCommands
{
    const string Description = """
        Manage tenants, which are isolated keyspaces in one cluster.

        A tenant has its own users, keys, leases, quota and compaction point. To its clients, it looks like a private
        etcd. Tenants require authentication, and these commands require the root role.
        """;

    internal static readonly Argument<string> Name = new("NAME") { Description = "Name of the tenant." };

    public static Command Create() =>
        new("tenant", Description)
        {
            TenantEditCommands.CreateCommand(),
            TenantListCommand.Create(),
            TenantShowCommand.Create(),
            TenantEditCommands.UpdateCommand(),
            TenantDeleteCommand.Create(),
            TenantRestoreCommand.Create(),
            TenantExportCommand.Create(),
            TenantImportCommand.Create(),
            TenantMoveCommand.Create(),
            TenantUnfenceCommand.Create(),
            TenantConfigureCommand.Create(),
        };

    /// <summary>
    /// Adds <paramref name="options"/> and the shared options to a command, and sets an action that connects to a
    /// member and calls <paramref name="run"/>.
    /// </summary>
    internal static Command WithTenantAction(
        this Command command,
        Func<TenantInvocation, Task<int>> run,
        params IEnumerable<Option> options
    )
    {
        foreach (var option in options.Append(HistoryCommands.Format).Concat(ConnectionOptions.All))
            command.Add(option);
        command.SetAction(async parsed =>
        {
            try
            {
                using var connection = await HistoryConnection.OpenAsync(parsed);
                var invocation = new TenantInvocation(parsed, connection);
                // Reject an invalid format before anything is changed.
                _ = invocation.IsJson;
                return await run(invocation);
            }
            catch (Exception exception) when (exception is BackupException or RpcException)
            {
                throw new ConfigurationException(await DescribeAsync(exception, parsed));
            }
        });
        return command;
    }

    static async Task<string> DescribeAsync(Exception exception, ParseResult parsed) =>
        ConnectionErrors.CodeOf(exception) switch
        {
            StatusCode.Unimplemented => "the endpoint does not support tenants; it appears to be an etcd server",
            StatusCode.PermissionDenied => "permission denied: managing tenants requires the root role",
            StatusCode.NotFound when parsed.GetResult(Name) is not null =>
                $"tenant '{parsed.GetValue(Name)}' not found; run 'store tenant list' to see all tenants",
            _ => await ConnectionErrors.DescribeAsync(exception, parsed),
        };
}
