using System.CommandLine;
using Store.Backup.Commands;
using Store.Cli.Connections;
using static Store.Cli.Options.CommandOptions;

namespace Store.Commands.Etcdctl;

/// <summary>
/// Implements the subset of etcdctl that is needed in the store image, which contains no other executable.
/// <c>endpoint health</c> and <c>version</c> support health checks. As in etcdctl 3.5 and earlier, <c>snapshot
/// restore</c> and <c>snapshot status</c> are also available. The image for kubeadm has the upstream etcdctl instead.
/// </summary>
static class EtcdctlCommand
{
    const string Unsupported =
        "this image supports only `etcdctl endpoint health`, `etcdctl snapshot restore` and `etcdctl version`. For"
        + " other commands, use the upstream etcdctl, which works with StoreCluster. It is available in the Debian"
        + " package etcd-client, in StoreCluster's image for kubeadm, and at"
        + " https://github.com/etcd-io/etcd/releases";

    const string Ignored = "Accepted for compatibility and ignored.";

    public static Task<int> RunAsync(string[] arguments)
    {
        var root = new Command("etcdctl")
        {
            new Command("endpoint") { EndpointHealthCommand.Create() },
            SnapshotCommand.Create(),
            EtcdPrograms.VersionCommand("etcdctl"),
        }.WithOptions([.. ConnectionOptions.All, WriteOut, Switch("--debug", Ignored), Switch("--hex", Ignored)]);
        // Scripts pass these options before or after any command, including commands that only read a file.
        foreach (var option in root.Options)
            option.Recursive = true;
        var parsed = CommandInvoker.Parse(root, arguments);
        return CommandInvoker.IsGroup(parsed)
            ? EtcdPrograms.RejectAsync(root, Unsupported)
            : CommandInvoker.RunAsync(parsed);
    }
}
