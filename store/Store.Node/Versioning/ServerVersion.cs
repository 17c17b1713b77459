using System.Reflection;
using System.Runtime.InteropServices;
using Store.State;

namespace Store.Node.Versioning;

/// <summary>The etcd version whose surface this is, which clients parse (kube-apiserver switches features by it), and
/// our own.</summary>
public static class ServerVersion
{
#if NEXT_FORMAT
    public const string Etcd = "3.8.0";
    const string Storage = "3.8.0";
#else
    public const string Etcd = "3.7.1";
    const string Storage = "3.7.0";
#endif

    /// <summary>The version whose format is written: it follows the cluster's, down as well. Those who replace the
    /// members by older ones wait for that.</summary>
    public static string StorageOf(ClusterView cluster) =>
        ClusterVersions.Parse(cluster.Version) is var (major, minor) ? $"{major}.{minor}.0" : Storage;

    static readonly string[] Build = typeof(ServerVersion)
        .Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()
        ?.InformationalVersion.Split('+')
        ?? ["0.0.0"];

    public static readonly string Own = Build[0];

    /// <summary>What `--version` prints: etcd's four lines, which scripts read, and ours.</summary>
    public static string Text =>
        $"""
            etcd Version: {Etcd}
            Git SHA: {(Build is [_, var commit, ..] ? commit[..Math.Min(commit.Length, 9)] : "unknown")}
            Go Version: none, .NET {Environment.Version}
            Go OS/Arch: linux/{GoArchitecture}
            Store Version: {Own}
            Runtime: {RuntimeInformation.FrameworkDescription}
            """;

    static string GoArchitecture =>
        RuntimeInformation.ProcessArchitecture == Architecture.X64
            ? "amd64"
            : RuntimeInformation.ProcessArchitecture.ToString().ToLowerInvariant();
}
