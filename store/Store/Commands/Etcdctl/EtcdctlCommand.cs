using Store.Protocol;
using Store.Server;

namespace Store;

/// <summary>
/// `etcdctl endpoint health` and `etcdctl version`, for health checks that run in the container: its image has no other
/// program than this one, and a link with etcdctl's name to it. `etcdctl snapshot restore` and `status` are there, too:
/// until etcd 3.5 it had them, and etcd's own would make a data directory that no member of the store takes.
/// </summary>
static class EtcdctlCommand
{
    public const string Name = "etcdctl";

    const string Rest =
        "this image has only `etcdctl endpoint health`, `etcdctl snapshot restore` and `etcdctl version`. For the"
        + " rest etcd's own etcdctl works with this store: "
        + "it is in Debian's package etcd-client, in the image registry.k8s.io/etcd, and at "
        + "https://github.com/etcd-io/etcd/releases";

    static readonly string[] Known =
    [
        .. MemberFlags.All,
        "insecure-transport",
        "cluster",
        "command-timeout",
        "dial-timeout",
        "keepalive-time",
        "keepalive-timeout",
        "write-out",
        "debug",
        "hex",
        "help",
    ];

    static readonly string[] Booleans = [.. MemberFlags.Booleans, "insecure-transport", "cluster", "debug", "hex"];

    public static async Task<int> RunAsync(string[] arguments, TextWriter output, TextWriter error)
    {
        try
        {
            if (
                Array.IndexOf(arguments, "snapshot") is >= 0 and var at
                && arguments[(at + 1)..] is ["restore" or "status", ..]
            )
                return EtcdutlCommand.Run(WithoutCluster(arguments), output, error);
            // Flags may stand before the command, too.
            if (Without(arguments, "version") is not null)
            {
                await output.WriteLineAsync(EtcdPrograms.VersionOf(Name));
                return 0;
            }
            if (Without(arguments, "endpoint", "health") is { } flags)
                return await EndpointHealth.RunAsync(
                    CommandArguments.Parse(Name, flags, Known, Booleans),
                    output,
                    error
                );
            await error.WriteLineAsync($"{Name}: {Rest}");
        }
        catch (ConfigurationException exception)
        {
            await error.WriteLineAsync($"{Name}: {exception.Message}");
        }
        return 1;
    }

    /// <summary>Scripts say which cluster they are about, also where the command is about a file.</summary>
    static string[] WithoutCluster(string[] arguments)
    {
        var rest = new List<string>();
        for (var i = 0; i < arguments.Length; i++)
        {
            var name = arguments[i].StartsWith('-') ? arguments[i].TrimStart('-').Split('=')[0] : "";
            if (name is "write-out" or "help" || !Known.Contains(name))
                rest.Add(arguments[i]);
            else if (!Booleans.Contains(name) && !arguments[i].Contains('=', StringComparison.Ordinal))
                i++; // Its value.
        }
        return [.. rest];
    }

    /// <summary>Null when these words are not there, one behind the other.</summary>
    static string[]? Without(string[] arguments, params string[] words)
    {
        var at = arguments.AsSpan().IndexOf(words);
        return at < 0 ? null : [.. arguments[..at], .. arguments[(at + words.Length)..]];
    }
}
