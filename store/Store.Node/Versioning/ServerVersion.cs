using System.Reflection;
using System.Runtime.InteropServices;
using Store.Protocol;

namespace Store.Node.Versioning;

/// <summary>
/// Provides the StoreCluster version and the etcd version whose API it implements. Clients parse the etcd version, and
/// kube-apiserver enables features based on it.
/// </summary>
public static class ServerVersion
{
    public const string Etcd = "3.7.1";

    /// <summary>The storage version that etcd of that version reports. It does not describe our files.</summary>
    public const string EtcdStorage = "3.7.0";

    static readonly string[] Build = typeof(ServerVersion)
        .Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()
        ?.InformationalVersion.Split('+')
        ?? ["0.0.0"];

    public static readonly string Product = Build[0];

    public static readonly string Commit = Build is [_, var hash, ..] ? hash[..Math.Min(hash.Length, 9)] : "unknown";

    /// <summary>
    /// The output of <c>--version</c>. The first four lines match etcd's format, for scripts that parse them.
    /// StoreCluster's own version information follows.
    /// </summary>
    public static string Text =>
        $"""
            etcd Version: {Etcd}
            Git SHA: {Commit}
            Go Version: none, .NET {Environment.Version}
            Go OS/Arch: linux/{GoArchitecture}
            Store Version: {Product}
            Feature Levels: {FeatureLevels.Oldest} to {FeatureLevels.Newest}
            Runtime: {RuntimeInformation.FrameworkDescription}
            """;

    static string GoArchitecture =>
        RuntimeInformation.ProcessArchitecture == Architecture.X64
            ? "amd64"
            : RuntimeInformation.ProcessArchitecture.ToString().ToLowerInvariant();
}
