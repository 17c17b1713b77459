using System.CommandLine;
using System.Text.Json.Nodes;
using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Restore;
using Store.Cli.Invocations;
using Store.Cli.Options;
using Store.Cli.Output;
using Store.Client;
using Store.Protocol;
using static Store.Cli.Options.CommandOptions;

namespace Store.Backup.Commands;

/// <summary>Implements <c>store backup-sets</c>, which needs only the backup location and its key.</summary>
public static class BackupSetsCommand
{
    const string Description = """
        List the backup sets at a location and their recovery windows, latest first.

        No member has to run. ENCRYPTION KEYS lists the keys that a set needs, by their position in the key file.
        Each window has a row. HOLE BEFORE shows the revisions before it that are damaged or were never backed up.
        Clones of a cluster that share a location are separate sets.
        """;

    static readonly Option<string> Location = Vocabulary.Location("Location of the agent's backups (required)."),
        EncryptionKey = Value("--encryption-key-file", "FILE", "File with the agent's encryption key.");

    public static Command Create()
    {
        var command = new Command("backup-sets", Description).WithOptions([
            Location,
            EncryptionKey,
            .. ObjectStoreOptions.ForReading,
            Vocabulary.Output,
        ]);
        command.SetAction(RunAsync);
        return command;
    }

    static async Task RunAsync(ParseResult parsed)
    {
        var location = parsed.GetValue(Location)
            ?? throw new ConfigurationException("--location is required; see 'store backup-sets --help'");
        var isJson = UserInput.ReadFormat(parsed, "json") == "json";
        var key = parsed.GetValue(EncryptionKey) is { } file ? BackupKey.Read(file) : null;
        using var target = ObjectStoreOptions.Read(parsed, Location.Name, location).Open();
        var content = await new BackupCatalog(target, key).InspectAsync(CancellationToken.None);
        if (content.Backups is [] && await HiddenVersions.AdviceAsync(target, CancellationToken.None) is { } advice)
            await Console.Error.WriteLineAsync($"warning: {advice}");
        if (content is { Backups: [], Unusable: [var first, ..] })
            throw new BackupException(first.Failure, $"no backup can be read: {first.Message}");
        var sets = BackupSet.FindAll(content);
        if (isJson)
            Console.WriteLine(new JsonArray([.. sets.Select(set => Json(set, key))]).ToJsonString());
        else
            TextTable.Write(
                Console.Out,
                [
                    ["BACKUP SET", "CLUSTER", "LATEST REVISION", "ENCRYPTION KEYS", "FROM", "UNTIL", "HOLE BEFORE"],
                    .. sets.SelectMany(set => Rows(set, key)),
                ]
            );
        foreach (var clones in sets.Where(set => set.HasClone).GroupBy(set => set.Incarnation, set => set.Id))
            await Console.Error.WriteLineAsync(
                $"clones: {string.Join(", ", clones)} are histories of one cluster; an agent's /status reports the set"
                    + " of its member as backupSet"
            );
        foreach (var problem in content.UnusableSummary)
            await Console.Error.WriteLineAsync($"unusable: {problem}");
        foreach (var gap in ChainGap.FindAll(content).Take(CatalogContent.MaxReportedProblems))
            await Console.Error.WriteLineAsync($"stranded: {gap.Message}");
    }

    static IEnumerable<string[]> Rows(BackupSet set, BackupKey? key) =>
        from windows in new[] { set.Windows(DateTimeOffset.UtcNow) }
        from window in windows.Reverse().DefaultIfEmpty()
        select new[]
        {
            set.Id,
            UntrustedText.Name(set.ClusterName ?? ""),
            $"{set.Revision}",
            string.Join(',', KeysOf(set, key)),
            Format(window?.From),
            Format(window?.Until),
            Describe(
                RecoveryHole.FindAll(windows).FirstOrDefault(hole => hole.LastRevision + 1 == window?.FirstRevision)
            ),
        };

    static string Describe(RecoveryHole? hole) =>
        hole switch
        {
            null => "",
            _ when hole.FirstRevision > hole.LastRevision => $"since {Format(hole.From)}",
            _ => $"revisions {hole.FirstRevision} to {hole.LastRevision}",
        };

    static JsonObject Json(BackupSet set, BackupKey? key) =>
        new()
        {
            ["id"] = set.Id,
            ["clusterName"] = set.ClusterName,
            ["revision"] = set.Revision,
            ["keys"] = new JsonArray([.. KeysOf(set, key)]),
            ["windows"] = new JsonArray([.. set.Windows(DateTimeOffset.UtcNow).Select(Json)]),
            ["holes"] = new JsonArray([.. RecoveryHole.FindAll(set.Windows(DateTimeOffset.UtcNow)).Select(Json)]),
            ["incarnation"] = set.Incarnation,
            ["problems"] = new JsonArray([.. ChainGap.ProblemsOf(set.Content, set.Backups[0].DirectoryPath)]),
        };

    static JsonObject Json(RecoveryWindow window) =>
        Json(window.From, window.Until, window.FirstRevision, window.LastRevision);

    static JsonObject Json(RecoveryHole hole) => Json(hole.From, hole.Until, hole.FirstRevision, hole.LastRevision);

    static JsonObject Json(DateTimeOffset from, DateTimeOffset until, long firstRevision, long lastRevision) =>
        new()
        {
            ["from"] = Format(from),
            ["until"] = Format(until),
            ["firstRevision"] = firstRevision,
            ["lastRevision"] = lastRevision,
        };

    static IEnumerable<int> KeysOf(BackupSet set, BackupKey? file) =>
        from key in (file?.All ?? []).Index()
        where set.Backups.Any(backup => backup.KeyId == key.Item.Id)
        select key.Index + 1;

    static string Format(DateTimeOffset? time) => $"{time?.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss'Z'}";
}
