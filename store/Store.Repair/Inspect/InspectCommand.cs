using System.CommandLine;
using Store.Cli.Options;
using Store.Protocol;
using Store.Raft;
using Store.State.Engine;
using Store.State.StateMachines;
using Store.Storage;
using Store.Storage.Data;
using Store.Storage.Files;

namespace Store.Repair.Inspect;

/// <summary>
/// Implements <c>store inspect</c>, which reports the contents of a data directory without modifying it.
/// </summary>
public static class InspectCommand
{
    const string Description = """
        Show the contents of a data directory and whether its member can start.
        This command is read-only and is safe to use while the member is running.
        """;

    static readonly Option<string> Entries = CommandOptions.Value("--entries", "N", "Show the last N log entries.", 10);

    static readonly Option<string> Format = Vocabulary.OutputFormat(
        "Output format: simple (default), or json for a summary without log entries, prefixes and tenants."
    );

    public static Command Create()
    {
        var command = new Command("inspect", Description)
        {
            DataDirectoryOptions.DataDir,
            DataDirectoryOptions.WalDir,
            Entries,
            Format,
        };
        command.SetAction(Run);
        return command;
    }

    static void Run(ParseResult parsed)
    {
        var entries = (int)Math.Min(parsed.GetNumber(Entries)!.Value, int.MaxValue);
        var isJson = parsed.IsJson(Format);
        using var directory = InspectedDirectory.Read(
            DataDirectoryOptions.DataDirectory(parsed),
            DataDirectoryOptions.WalDirectory(parsed)
        );
        var (state, error) = Open(directory);
        if (isJson)
            Console.WriteLine(InspectionJson.Serialize(directory, state, error?.Message));
        else
            WriteReport(directory, state, error, entries);
    }

    static void WriteReport(InspectedDirectory directory, StateMachine? state, Exception? error, int entries)
    {
        var report = new InspectionReport(Console.Out);
        report.Section("DIRECTORY", directory.Path);
        if (directory.InUse)
            report.Line(
                "A member is running on this directory, so this report may not include the last few seconds of changes."
            );
        report.Section("IDENTITY", directory.Identity?.ToString() ?? "none (the directory has not been initialized)");
        report.Disks(Volume.ForPath(directory.Path), Volume.ForPath(directory.WalDirectory));
        if (directory.Log is { } log)
            report.Log(log, directory.LastWrite, entries);
        else
            report.Section("LOG", DescribeAbsence(directory, directory.LogError));
        if (directory.QuarantinedLog is { } oldLog)
            report.Line($"An incomplete rebuild quarantined the previous WAL in {oldLog}.");
        var problem = error?.Message;
        if (state is not null)
            report.State(state);
        else
            report.Section("STATE", DescribeAbsence(directory, directory.StateError ?? error));
        if (directory.QuarantinedState is { } oldState)
            report.Line($"An incomplete rebuild quarantined the previous database in {oldState}.");
        report.Section("START", StartupPrediction.Describe(directory, state, problem));
        if (StartupPrediction.IsDamaged(directory, state, problem))
            report.Section("REPAIR", $"The data directory is damaged; {directory.SalvageAdvice()}");
    }

    static string DescribeAbsence(InspectedDirectory directory, Exception? error) =>
        error switch
        {
            null => directory.Identity is null ? "none" : "missing",
            StorageException { ExitCode: ExitCode.DataCorrupt } or InvariantException => $"corrupt: {error.Message}",
            _ => $"unreadable: {error.Message}",
        };

    static (StateMachine? State, Exception? Error) Open(InspectedDirectory directory)
    {
        if (directory.State is null)
            return (null, null);
        try
        {
            return (StateMachine.Open(directory.State, new()), null);
        }
        catch (Exception exception) when (exception is StateFormatException or StorageException or InvariantException)
        {
            return (null, exception);
        }
    }
}
