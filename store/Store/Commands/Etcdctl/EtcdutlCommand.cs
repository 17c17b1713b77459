using System.CommandLine;
using Store.Backup.Commands;
using Store.Cli.Options;

namespace Store.Commands.Etcdctl;

/// <summary>
/// Implements <c>etcdutl snapshot</c> and <c>etcdutl version</c>. Since etcd 3.6, only etcdutl restores snapshots.
/// </summary>
static class EtcdutlCommand
{
    const string Unsupported =
        "only `etcdutl snapshot` and `etcdutl version` are supported, because the other commands operate on etcd's"
        + " storage format; use `store inspect` to examine a StoreCluster data directory";

    public static Task<int> RunAsync(string[] arguments)
    {
        var root = new Command("etcdutl")
        {
            SnapshotCommand.Create(),
            EtcdPrograms.VersionCommand("etcdutl"),
            CommandOptions.WriteOut,
        };
        var parsed = CommandInvoker.Parse(root, arguments);
        return parsed.CommandResult.Command == root
            ? EtcdPrograms.RejectAsync(root, Unsupported)
            : CommandInvoker.RunAsync(parsed);
    }
}
