using System.CommandLine;
using System.Text.Json.Nodes;
using Store.Agent;
using Store.Agent.Catalog;
using Store.Agent.Format;
using Store.Cli.Invocations;
using Store.Cli.Options;
using Store.Cli.Output;
using Store.Client;
using Store.Protocol;
using static Store.Cli.Options.CommandOptions;

namespace Store.Commands.Snapshots;

/// <summary>Implements <c>store backup-sets</c>, which needs only the backup location and its key.</summary>
static class BackupSetsCommand
{
    const string Description = """
        List the backup sets at a location and their recovery windows, latest first.

        No member has to run. ENCRYPTION KEYS lists the keys that a set needs, by their position in the key file.
        """;

    static readonly Option<string> Location = Vocabulary.Location("Location of the agent's backups (required)."),
        EncryptionKey = Value("--encryption-key-file", "FILE", "File with the agent's encryption key.");

    public static Command Create()
    {
        var command = new Command("backup-sets", Description).WithOptions([
            Location,
            EncryptionKey,
            .. ObjectStoreOptions.All,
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
        var content = await new BackupCatalog(target, key).ReadAsync("", CancellationToken.None);
        if (content is { Backups: [], Unusable: [var first, ..] })
            throw new BackupException(first.Failure, $"no backup can be read: {first.Message}");
        var sets = BackupSet.FindAll(content);
        if (isJson)
            Console.WriteLine(new JsonArray([.. sets.Select(set => Json(set, key))]).ToJsonString());
        else
            TextTable.Write(
                Console.Out,
                [
                    ["BACKUP SET", "CLUSTER", "LATEST REVISION", "ENCRYPTION KEYS", "FROM", "UNTIL"],
                    .. sets.SelectMany(set => Rows(set, key)),
                ]
            );
        foreach (var problem in content.UnusableSummary)
            await Console.Error.WriteLineAsync($"unusable: {problem}");
    }

    static IEnumerable<string[]> Rows(BackupSet set, BackupKey? key) =>
        from window in set.Windows(DateTimeOffset.UtcNow).Reverse().DefaultIfEmpty()
        select new[]
        {
            set.Id,
            UntrustedText.Name(set.ClusterName ?? ""),
            $"{set.Revision}",
            string.Join(',', KeysOf(set, key)),
            Format(window?.From),
            Format(window?.Until),
        };

    static JsonObject Json(BackupSet set, BackupKey? key) =>
        new()
        {
            ["id"] = set.Id,
            ["clusterName"] = set.ClusterName,
            ["revision"] = set.Revision,
            ["keys"] = new JsonArray([.. KeysOf(set, key)]),
            ["windows"] = new JsonArray([.. set.Windows(DateTimeOffset.UtcNow).Select(Json)]),
        };

    static JsonObject Json(RecoveryWindow window) =>
        new() { ["from"] = Format(window.From), ["until"] = Format(window.Until) };

    static IEnumerable<int> KeysOf(BackupSet set, BackupKey? file) =>
        from key in (file?.All ?? []).Index()
        where set.Backups.Any(backup => backup.KeyId == key.Item.Id)
        select key.Index + 1;

    static string Format(DateTimeOffset? time) => $"{time?.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss'Z'}";
}
