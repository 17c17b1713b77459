using System.CommandLine;
using System.Globalization;
using Grpc.Core;
using Store.Cli.Connections;
using Store.Cli.Invocations;
using Store.Cli.Links;
using Store.Cli.Options;
using Store.Cli.Suggestions;
using Store.Protocol;

namespace Store.Cli.Keys;

/// <summary>Implements <c>store erase-history</c>.</summary>
static class EraseHistoryCommand
{
    const string Description = """
        Erase the history of all keys, for example after a secret has leaked.

        Overwrite or delete the secret first. Afterward, run 'etcdctl defrag --cluster'. This requires the root role.
        Standbys erase their history too, and one that is behind copies the primary again. Erased revisions that no
        backup contains yet can never be restored.
        Backups and snapshots keep earlier values, and so does the WAL until it is truncated. Always rotate the secret.
        """;

    static readonly Option<string> Before = CommandOptions.Value(
        "--before",
        "REVISION",
        "Erase only the history before this revision, such as the one that overwrote the secret."
    );

    public static Command Create()
    {
        var command = new Command("erase-history", Description);
        command.WithOptions([Before, Vocabulary.Yes, Vocabulary.Output, .. ConnectionOptions.All]);
        command.SetAction(parsed =>
            ClientCommand.RunAsync(parsed, connection => RunAsync(new(parsed, connection)), Explain)
        );
        return command;
    }

    static async Task<int> RunAsync(Invocation run)
    {
        // Reject an invalid format before anything is changed.
        _ = run.IsJson;
        var revision = ReadRevision(run.Parsed.GetValue(Before));
        var history = revision == 0 ? "history" : $"history before revision {revision}";
        if (!run.Confirm($"All keys of all tenants are compacted, and their {history} is lost. Continue?"))
            return run.Decline();
        var status = await new LinkClient(run, tenant: "").EraseHistoryAsync(revision);
        // Next to a shadow, etcdctl usually connects to etcd, which a defragmentation would stall.
        var isShadow = status.Cluster is { Link.IsShadow: true };
        var defragment = isShadow
            ? SuggestedCommands.Etcdctl(run.Parsed, run.Connection.Member.Options.Endpoint.OriginalString, "defrag")
            : SuggestedCommands.Etcdctl(run.Parsed, endpoint: null, "defrag", "--cluster");
        return run.Report(
            status,
            $"Erased the {history}. To remove it from the database files, run: {defragment}",
            isShadow
                ? "etcd keeps its own history until it is compacted and defragmented."
                : "Defragment each standby too, once it has caught up.",
            "Backups, snapshots and the WAL still contain earlier values."
        );
    }

    static string? Explain(StatusCode? code) =>
        code == StatusCode.PermissionDenied ? "permission denied: erasing the history requires the root role" : null;

    static long ReadRevision(string? text)
    {
        if (text is null)
            return 0;
        return long.TryParse(text, CultureInfo.InvariantCulture, out var revision) && revision > 0
            ? revision
            : throw new ConfigurationException($"{Before.Name} must be a revision, such as 48212, but is '{text}'");
    }
}
