using System.CommandLine;
using Store.Backup.Administration;
using Store.Cli.Connections;
using Store.Cli.Invocations;
using Store.Cli.Options;
using Store.Cli.Suggestions;
using Store.Client;
using Store.Protocol;
using Store.Protocol.Backup;
using static Store.Cli.Options.CommandOptions;

namespace Store.Backup.Commands;

/// <summary>Implements <c>store backup</c>, which manages backups at their location or through a member.</summary>
public static class BackupCommand
{
    const string Description = """
        List, take, keep, verify, expire and copy backups.

        With --location, a command needs no member. Without it, the agent of the member does the work on its cluster's
        backups, which requires root.
        """;

    static readonly Argument<string> Backup = new("BACKUP") { Description = "ID of a full backup." },
        Hold = new("HOLD") { Description = "Name of the hold: lowercase letters, digits, dots and hyphens." };

    static readonly Option<string> Set = Value("--backup-set", "ID", "Select only this backup set.").NonEmpty(),
        RemovedSet = Value("--backup-set", "ID", "Remove this whole backup set instead of applying a policy.")
            .NonEmpty(),
        ClusterName = Value("--cluster-name", "NAME", "Select only the backup sets whose agents had this name.")
            .NonEmpty(),
        Keep = Value("--keep", "NAME", "Name of the hold that keeps the backup. Defaults to manual-TIME."),
        PitrDays = Retention("--pitr-retention-days"),
        Hourly = Retention("--keep-hourly"),
        Daily = Retention("--keep-daily"),
        Weekly = Retention("--keep-weekly"),
        Min = Retention("--keep-min"),
        Source = Vocabulary.Location("Location to copy from (required)."),
        Destination = Value("--second-location", "LOCATION", "Location to copy to (required).");

    static readonly Option<bool> DryRun = Switch("--dry-run", "List what would be removed, and change nothing.");

    static readonly Option[] Policy = [PitrDays, Hourly, Daily, Weekly, Min];

    public static Command Create()
    {
        Option[] reading = [.. BackupAccess.Options, .. ObjectStoreOptions.ForReading, .. ConnectionOptions.All];
        Option[] writing = [.. BackupAccess.Options, .. ObjectStoreOptions.All, .. ConnectionOptions.All];
        return new("backup", Description)
        {
            Define(
                "list",
                "List the backups with their sizes, holds and verification results.",
                ListAsync,
                [Set, ClusterName, .. reading]
            ),
            Define(
                "take",
                "Take a full backup, wait for it, and keep it until it is released.",
                TakeAsync,
                [Keep, .. ConnectionOptions.All]
            ),
            Define(
                "keep",
                "Exempt a full backup from retention until the hold is released.",
                KeepAsync,
                writing,
                Backup,
                Hold
            ),
            Define(
                "release",
                "Release a hold, so that its backup follows the retention policy.",
                ReleaseAsync,
                [Set, .. writing],
                Hold
            ),
            Define(
                "verify",
                "Read and check all backups, and record the result. Damage sets the exit code 1.",
                VerifyAsync,
                [Set, ClusterName, .. reading]
            ),
            Define(
                "expire",
                "Remove the backups that a retention policy does not retain, or a whole former backup set.",
                ExpireAsync,
                [DryRun, Vocabulary.Yes, RemovedSet, ClusterName, .. Policy, BackupAccess.FullInterval, .. writing]
            ),
            Define(
                "copy",
                "Copy the backups that a second location lacks, even while agents run. No key is needed.",
                CopyAsync,
                [Source, .. ObjectStoreOptions.ForReading, Destination, .. ObjectStoreOptions.Second.All]
            ),
        };
    }

    static Command Define(
        string name,
        string description,
        Func<ParseResult, Task<int>> run,
        Option[] options,
        params Argument[] arguments
    )
    {
        var command = new Command(name, description).WithOptions([.. options, Vocabulary.Output]);
        foreach (var argument in arguments)
            command.Add(argument);
        command.SetAction(parsed =>
        {
            // Reject an unknown format before anything changes.
            _ = UserInput.ReadFormat(parsed, "json");
            return run(parsed);
        });
        return command;
    }

    static Option<string> Retention(string name) =>
        Value(name, "N", "Like the agent's flag. Defaults to the agent's value or, with --location, to its default.");

    static AdministerRequest Select(string operation, ParseResult parsed) =>
        new()
        {
            Operation = operation,
            BackupSet = parsed.GetValue(Set) ?? parsed.GetValue(RemovedSet) ?? "",
            ClusterName = parsed.GetValue(ClusterName) ?? "",
        };

    static Task<int> ListAsync(ParseResult parsed) => RunAsync(parsed, Select(BackupAdministration.List, parsed));

    static Task<int> KeepAsync(ParseResult parsed) =>
        RunAsync(
            parsed,
            new()
            {
                Operation = BackupAdministration.Keep,
                Backup = parsed.GetRequiredValue(Backup),
                Hold = parsed.GetRequiredValue(Hold),
            }
        );

    static Task<int> ReleaseAsync(ParseResult parsed) =>
        RunAsync(parsed, new(Select(BackupAdministration.Release, parsed)) { Hold = parsed.GetRequiredValue(Hold) });

    static async Task<int> TakeAsync(ParseResult parsed)
    {
        var hold = parsed.GetValue(Keep) ?? $"manual-{DateTime.UtcNow:yyyyMMdd-HHmmss}";
        await RunAsync(parsed, new() { Operation = BackupAdministration.Take, Hold = hold });
        var release = SuggestedCommands.For(parsed).Cluster("backup", "release", hold);
        await parsed.InvocationConfiguration.Error.WriteLineAsync($"to release it, run: {release}");
        return 0;
    }

    static async Task<int> VerifyAsync(ParseResult parsed)
    {
        var result = await BackupAccess.SendAsync(parsed, Select(BackupAdministration.Verify, parsed));
        BackupAccess.Print(parsed, result);
        return result.Problems.Count == 0 ? 0 : 1;
    }

    static async Task<int> ExpireAsync(ParseResult parsed)
    {
        if (
            parsed.IsSpecified(RemovedSet) && Policy.Append(ClusterName).FirstOrDefault(parsed.IsSpecified) is { } other
        )
            throw new ConfigurationException($"{RemovedSet.Name} removes a whole set, so it excludes {other.Name}");
        var request = new AdministerRequest(Select(BackupAdministration.Expire, parsed))
        {
            DryRun = parsed.GetValue(DryRun),
        };
        Copy(PitrDays, count => request.PitrDays = count);
        Copy(Hourly, count => request.Hourly = count);
        Copy(Daily, count => request.Daily = count);
        Copy(Weekly, count => request.Weekly = count);
        Copy(Min, count => request.MinFullBackups = count);
        if (request.DryRun || parsed.GetValue(Vocabulary.Yes))
            return await RunAsync(parsed, request);
        var error = parsed.InvocationConfiguration.Error;
        foreach (
            var line in BackupAdministration.Format(
                await BackupAccess.SendAsync(parsed, new(request) { DryRun = true })
            )
        )
            await error.WriteLineAsync(line);
        if (UserInput.Confirm(parsed, "Remove them permanently?"))
            return await RunAsync(parsed, request);
        await error.WriteLineAsync("Nothing was changed.");
        return 1;

        void Copy(Option<string> option, Action<uint> set)
        {
            if (parsed.GetNumber(option) is { } count)
                set(uint.CreateSaturating(count));
        }
    }

    static async Task<int> CopyAsync(ParseResult parsed)
    {
        if (parsed.GetValue(Source) is not { } from || parsed.GetValue(Destination) is not { } to)
            throw new ConfigurationException($"{Source.Name} and {Destination.Name} are required");
        var destination = ObjectStoreOptions.WithPatience(
            parsed,
            ObjectStoreOptions.Second.Read(parsed, Destination.Name, to)
        );
        using var source = ObjectStoreOptions.Read(parsed, Source.Name, from).Open();
        var copier = new LocationCopier(source, destination.Open, parsed.InvocationConfiguration.Error.WriteLine);
        BackupAccess.Print(parsed, await copier.RunAsync(CancellationToken.None));
        return 0;
    }

    static async Task<int> RunAsync(ParseResult parsed, AdministerRequest request)
    {
        BackupAccess.Print(parsed, await BackupAccess.SendAsync(parsed, request));
        return 0;
    }
}
