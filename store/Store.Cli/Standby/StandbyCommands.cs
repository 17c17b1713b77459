using System.CommandLine;
using Grpc.Core;
using Store.Cli.Connections;
using Store.Cli.Invocations;
using Store.Cli.Options;

namespace Store.Cli.Standby;

/// <summary>Defines <c>store standby</c>, along with the options and setup that its subcommands share.</summary>
public static class StandbyCommands
{
    const string Description = """
        Manage a standby cluster: check its readiness, switch over, fail over and fail back.

        A standby replicates all keys, leases, users and tenants of its primary asynchronously. A shadow is a standby of
        etcd. Each command acts on the cluster in --endpoints. With authentication enabled, it requires the root role.
        """;

    public static Command Create() =>
        new("standby", Description)
        {
            StatusCommand.Create(),
            PromoteCommand.Create(),
            ResumeCommand.Create(),
            CancelCommand.Create(),
            LostWritesCommand.Create(),
            RejoinCommand.Create(),
            DetachCommand.Create(),
        };

    /// <summary>
    /// Adds <paramref name="options"/> and the shared options to a command, and sets an action that connects to a
    /// member and calls <paramref name="run"/>.
    /// </summary>
    internal static Command WithStandbyAction(
        this Command command,
        Func<StandbyInvocation, Task<int>> run,
        params IEnumerable<Option> options
    )
    {
        command.WithOptions([.. options, Vocabulary.Output, .. ConnectionOptions.All]);
        command.SetAction(parsed =>
            ClientCommand.RunAsync(
                parsed,
                connection =>
                {
                    var invocation = new StandbyInvocation(parsed, connection);
                    // Reject an invalid format before anything is changed.
                    _ = invocation.IsJson;
                    return run(invocation);
                },
                Explain
            )
        );
        return command;
    }

    static string? Explain(StatusCode? code) =>
        code switch
        {
            StatusCode.Unimplemented => "the endpoint does not support replication; it appears to be an etcd server",
            StatusCode.PermissionDenied => "permission denied: managing replication requires the root role",
            _ => null,
        };
}
