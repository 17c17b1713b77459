using System.CommandLine;
using Grpc.Core;
using Store.Cli.Connections;
using Store.Cli.Invocations;
using Store.Cli.Options;
using Store.Cli.Suggestions;

namespace Store.Cli.Tenants;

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
            TenantTopCommand.Create(),
            TenantShowCommand.Create(),
            TenantEditCommands.UpdateCommand(),
            TenantSuspendCommands.SuspendCommand(),
            TenantSuspendCommands.ResumeCommand(),
            TenantDeleteCommand.Create(),
            TenantRewindCommand.Create(),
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
        command.WithOptions([.. options, Vocabulary.Output, .. ConnectionOptions.All]);
        command.SetAction(parsed =>
            ClientCommand.RunAsync(
                parsed,
                connection =>
                {
                    var invocation = new TenantInvocation(parsed, connection);
                    // Reject an invalid format before anything is changed.
                    _ = invocation.IsJson;
                    return run(invocation);
                },
                code => Explain(code, parsed)
            )
        );
        return command;
    }

    static string? Explain(StatusCode? code, ParseResult parsed) =>
        code switch
        {
            StatusCode.Unimplemented => "the endpoint does not support tenants; it appears to be an etcd server",
            StatusCode.PermissionDenied => "permission denied: managing tenants requires the root role",
            StatusCode.NotFound when parsed.GetResult(Name) is not null =>
                $"tenant '{parsed.GetValue(Name)}' not found; to see all tenants, run:"
                    + $" {SuggestedCommands.For(parsed).Cluster("tenant", "list")}",
            _ => null,
        };
}
