using System.CommandLine;
using Store.Cli.Connections;
using Store.Cli.Invocations;
using Store.Cli.Options;
using Store.Cli.Output;
using Store.Client;
using Store.Protocol;
using Store.Protocol.History;
using Severity = Store.Protocol.History.Assessment.Types.Severity;

namespace Store.Cli.Health;

/// <summary>Implements <c>store health</c>.</summary>
public static class HealthCommand
{
    const string Description = """
        Show the cluster's problems with their causes, as the web console does.

        The first member that responds assesses the cluster, also without a leader. The command exits with 1 if a
        problem is critical.
        """;

    public static Command Create()
    {
        var command = new Command("health", Description).WithOptions([Vocabulary.Output, .. ConnectionOptions.All]);
        command.SetAction(parsed => ClientCommand.RunAsync(parsed, connection => RunAsync(new(parsed, connection))));
        return command;
    }

    static async Task<int> RunAsync(Invocation run)
    {
        var health = await run.Connection.Member.CallAsync(
            (channel, call) =>
                new HistoryService.HistoryServiceClient(channel).HealthAsync(new() { WithBackups = true }, call),
            CancellationToken.None
        );
        var assessment = health.Assessment
            ?? throw new ConfigurationException(
                $"the member runs version {UntrustedText.Line(health.Version)}, which does not assess its health;"
                    + " use 'etcdctl endpoint status'"
            );
        var problems = assessment.Problems.Select(problem =>
            $"{problem.Severity}: {HealthFormat.Line(problem, run.Commands)}"
        );
        run.Report(health, [UntrustedText.Line(assessment.Title), .. problems]);
        return assessment.Severity == Severity.Critical ? 1 : 0;
    }
}
