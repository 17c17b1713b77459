using System.Reflection;
using System.Runtime.InteropServices;
using Store.State.Membership;

namespace Store.Node.Versioning;

/// <summary>
/// Provides the StoreCluster version and the etcd version whose API it implements. Clients parse the etcd version, and
/// kube-apiserver enables features based on it.
/// </summary>
public static class ServerVersion
{
#if NEXT_FORMAT
    public const string Etcd = "3.8.0";
    const string Storage = "3.8.0";
#else
    public const string Etcd = "3.7.1";
    const string Storage = "3.7.0";
#endif

    /// <summary>
    /// Returns the storage version, which follows the cluster version in both upgrades and downgrades. During a
    /// downgrade, the storage version must reach the target version before members are restarted with older binaries.
    /// </summary>
    public static string StorageOf(ClusterView cluster) =>
        ClusterVersions.Parse(cluster.Version) is var (major, minor) ? $"{major}.{minor}.0" : Storage;

    static readonly string[] Build = typeof(ServerVersion)
        .Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()
        ?.InformationalVersion.Split('+')
        ?? ["0.0.0"];

    public static readonly string Product = Build[0];

    /// <summary>
    /// The output of <c>--version</c>. The first four lines match etcd's format, for scripts that parse them.
    /// StoreCluster's own version information follows.
    /// </summary>
    public static string Text =>
        $"""
            etcd Version: {Etcd}
            Git SHA: {(Build is [_, var commit, ..] ? commit[..Math.Min(commit.Length, 9)] : "unknown")}
            Go Version: none, .NET {Environment.Version}
            Go OS/Arch: linux/{GoArchitecture}
            Store Version: {Product}
            Runtime: {RuntimeInformation.FrameworkDescription}
            """;

    static string GoArchitecture =>
        RuntimeInformation.ProcessArchitecture == Architecture.X64
            ? "amd64"
            : RuntimeInformation.ProcessArchitecture.ToString().ToLowerInvariant();
}
