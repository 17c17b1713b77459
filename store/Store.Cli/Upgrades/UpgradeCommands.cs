using System.CommandLine;
using Grpc.Core;
using Store.Cli.Connections;
using Store.Cli.Invocations;
using Store.Cli.Options;
using Store.Cli.Output;
using Store.Protocol;
using Store.Protocol.Upgrades;
using static Store.Protocol.Upgrades.UpgradeService;

namespace Store.Cli.Upgrades;

/// <summary>Implements <c>store upgrade</c>.</summary>
public static class UpgradeCommands
{
    const string Description = """
        Check and finalize an upgrade.

        A cluster keeps its feature level while its members are upgraded, so they can go back to the previous version.
        Finalizing raises the level and enables the new formats. With authentication enabled, the root role is required.
        """;

    const string CheckDescription = """
        Check that this executable can run the cluster.

        Run it with the executable that you are about to install. It exits with 12 if that version does not support the
        cluster's feature level.
        """;

    const string FinalizeDescription = """
        Raise the feature level to the highest that all members support.

        This cannot be undone: the previous version can no longer run the cluster or read its later backups. Finalize
        the standbys before their primary.
        """;

    /// <summary>The member contacts the standbys before it responds.</summary>
    static readonly TimeSpan FinalizeTimeout = TimeSpan.FromMinutes(2);

    static readonly Option<string> Level = CommandOptions.Value(
        "--feature-level",
        "LEVEL",
        "Check this level instead of connecting to a cluster."
    );

    static readonly Option<bool> DryRun = CommandOptions.Switch("--dry-run", "Run the checks, but change nothing."),
        IgnoreStandbys = CommandOptions.Switch(
            "--ignore-standbys",
            "Finalize even if a standby is unreachable or at a lower level. It stops following until it is finalized."
        );

    public static Command Create()
    {
        var check = new Command("check", CheckDescription).WithOptions([
            Level,
            Vocabulary.Output,
            .. ConnectionOptions.All,
        ]);
        check.SetAction(CheckAsync);
        return new("upgrade", Description)
        {
            check,
            WithAction(new("status", "Show the feature level and the versions of the members."), ShowStatusAsync),
            WithAction(new("finalize", FinalizeDescription), FinalizeAsync, DryRun, IgnoreStandbys, Vocabulary.Yes),
        };
    }

    static Command WithAction(Command command, Func<Invocation, Task<int>> run, params Option[] options)
    {
        command.WithOptions([.. options, Vocabulary.Output, .. ConnectionOptions.All]);
        command.SetAction(parsed => ConnectAsync(parsed, run));
        return command;
    }

    static Task<int> ConnectAsync(ParseResult parsed, Func<Invocation, Task<int>> run) =>
        ClientCommand.RunAsync(parsed, connection => run(new Invocation(parsed, connection)), Explain);

    static Task<int> CheckAsync(ParseResult parsed) =>
        parsed.GetNumber(Level) is { } level
            ? Task.FromResult(Check(parsed, uint.CreateSaturating(level)))
            : ConnectAsync(parsed, async run => Check(parsed, (await StatusAsync(run)).FeatureLevel));

    static int Check(ParseResult parsed, uint level)
    {
        var isJson = UserInput.ReadFormat(parsed, "json") == "json";
        if (FeatureLevels.CheckCluster(level) is { } problem)
        {
            parsed.InvocationConfiguration.Error.WriteLine($"store upgrade check: {problem}");
            return (int)ExitCode.DataIncompatible;
        }
        parsed.InvocationConfiguration.Output.WriteLine(
            isJson ? $$"""{"feature_level":{{level}}}""" : $"This version can run a cluster at feature level {level}."
        );
        return 0;
    }

    static async Task<int> ShowStatusAsync(Invocation run)
    {
        var status = await StatusAsync(run);
        if (!run.IsJson)
            TextTable.Write(
                run.Out,
                [
                    ["MEMBER", "VERSION", "HIGHEST LEVEL"],
                    .. status.Members.Select(RowOf),
                ]
            );
        return run.Report(status, Summarize(run, status));
    }

    static async Task<int> FinalizeAsync(Invocation run)
    {
        // Reject an invalid format before anything is changed.
        _ = run.IsJson;
        var status = await StatusAsync(run);
        // With the newest member's level, a member that was forgotten is an error instead of nothing to do.
        var level = status.Members.Max(member => member.MaxFeatureLevel);
        if (level <= status.FeatureLevel)
            return run.Report(status, Summarize(run, status));
        await RequestAsync(run, level, dryRun: true);
        if (run.Has(DryRun))
            return run.Report(status, $"The upgrade can be finalized at feature level {level}.");
        return run.Confirm($"At feature level {level}, the cluster can no longer be rolled back. Continue?")
            ? run.Report(await RequestAsync(run, level, dryRun: false), $"The cluster is at feature level {level}.")
            : run.Decline();
    }

    static string[] RowOf(MemberVersion member) =>
        member.MaxFeatureLevel == 0
            ? [$"{member.Id:x}", "not started", ""]
            :
            [
                ControlCharacters.Escape(member.Name),
                ControlCharacters.Escape(member.Version),
                $"{member.MaxFeatureLevel}",
            ];

    static string Summarize(Invocation run, UpgradeStatus status) =>
        $"The cluster is at feature level {status.FeatureLevel}. "
        + (
            status.AvailableLevel > status.FeatureLevel
                ? $"It can be rolled back until you enable level {status.AvailableLevel} with:"
                    + $" {run.Commands.Cluster("upgrade", "finalize")}"
            : status.Members.Any(member => member.MaxFeatureLevel > status.FeatureLevel)
                ? "Not all members have been upgraded."
            : "There is nothing to finalize."
        );

    static Task<UpgradeStatus> StatusAsync(Invocation run) =>
        run.Connection.Member.CallAsync(
            (channel, options) => new UpgradeServiceClient(channel).StatusAsync(new(), options),
            CancellationToken.None
        );

    static Task<UpgradeStatus> RequestAsync(Invocation run, uint level, bool dryRun)
    {
        var request = new FinalizeRequest
        {
            FeatureLevel = level,
            DryRun = dryRun,
            IgnoreStandbys = run.Has(IgnoreStandbys),
        };
        return run.Connection.Member.CallAsync(
            (channel, options) => new UpgradeServiceClient(channel).FinalizeAsync(request, options),
            FinalizeTimeout,
            CancellationToken.None
        );
    }

    static string? Explain(StatusCode? code) =>
        code switch
        {
            StatusCode.Unimplemented => "the endpoint has no feature levels; it appears to be an etcd server",
            StatusCode.PermissionDenied => "permission denied: managing upgrades requires the root role",
            _ => null,
        };
}
