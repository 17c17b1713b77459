using System.CommandLine;
using Store.Commands.Snapshots;
using Store.History.Connections;
using static Store.Commands.CommandOptions;

namespace Store.Commands.Etcdctl;

/// <summary>
/// The subset of etcdctl that runs inside a member's container, whose image has no other program: `endpoint health` and
/// `version` for health checks. It also has `snapshot restore` and `status`, as etcdctl did until 3.5, because etcd's
/// own would create a data directory that the store rejects.
/// </summary>
static class EtcdctlCommand
{
    const string Unsupported =
        "this image has only `etcdctl endpoint health`, `etcdctl snapshot restore` and `etcdctl version`. For the"
        + " rest etcd's own etcdctl works with this store: "
        + "it is in Debian's package etcd-client, in the image registry.k8s.io/etcd, and at "
        + "https://github.com/etcd-io/etcd/releases";

    const string Ignored = "Accepted for compatibility, and ignored.";

    public static Task<int> RunAsync(string[] arguments)
    {
        var root = new Command("etcdctl")
        {
            new Command("endpoint") { EndpointHealthCommand.Create() },
            SnapshotCommand.Create(),
            EtcdPrograms.VersionCommand("etcdctl"),
        }.WithOptions([
            .. ConnectionOptions.All,
            EndpointHealthCommand.CommandTimeout,
            WriteOut,
            Value("--dial-timeout", "DURATION", Ignored),
            Value("--keepalive-time", "DURATION", Ignored),
            Value("--keepalive-timeout", "DURATION", Ignored),
            Switch("--insecure-transport", Ignored),
            Switch("--debug", Ignored),
            Switch("--hex", Ignored),
        ]);
        // Scripts pass these before or after any command, even one that only reads a file.
        foreach (var option in root.Options)
            option.Recursive = true;
        var parsed = CommandInvoker.Parse(root, arguments);
        return CommandInvoker.IsGroup(parsed)
            ? EtcdPrograms.RejectAsync(root, Unsupported)
            : CommandInvoker.RunAsync(parsed);
    }
}
