using System.CommandLine;
using Store.Commands.Snapshots;

namespace Store.Commands.Etcdctl;

/// <summary>`etcdutl snapshot` and `etcdutl version`. Since etcd 3.6, only etcdutl restores snapshots.</summary>
static class EtcdutlCommand
{
    const string Unsupported =
        "there is only `etcdutl snapshot` and `etcdutl version` here: the other commands are for etcd's own files, and "
        + "`store inspect` tells what a data directory of this store holds";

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
