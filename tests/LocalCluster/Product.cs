namespace LocalCluster;

/// <summary>The server implementation that a member runs. etcd and the store accept the same flags.</summary>
public enum Product
{
    Etcd,
    Store,
}

/// <summary>
/// Locates the programs that tests run. A missing store binary is an error. If etcd is missing, the tests that require
/// it are skipped.
/// </summary>
public static class Binaries
{
    /// <summary>The closest parent directory of the running program that contains Operator.sln.</summary>
    public static string RepositoryRoot { get; } = FindRepositoryRoot();

    public static string Of(Product product) => product == Product.Store ? Store : Etcd;

    /// <summary>
    /// The store binary: STORE_BIN if it is set, and otherwise the most recent output of <c>make build</c> or <c>dotnet
    /// build</c>.
    /// </summary>
    public static string Store =>
        RequireFile(
            Environment.GetEnvironmentVariable("STORE_BIN")
                ?? new[]
                {
                    "out/store/store",
                    "store/Store/bin/Release/net10.0/store",
                    "store/Store/bin/Debug/net10.0/store",
                }
                    .Select(path => Path.Combine(RepositoryRoot, path))
                    .MaxBy(File.GetLastWriteTimeUtc)!,
            "run `make build`, or set STORE_BIN to the path of a store binary"
        );

    /// <summary>A build of the store that uses the next version of the on-disk format.</summary>
    public static string NextStore =>
        RequireFile(Path.Combine(RepositoryRoot, "out/store-next/store"), "run `make next-format`");

    public static string Etcd => Path.Combine(EtcdDirectory, "etcd");

    public static string Etcdctl => Path.Combine(EtcdDirectory, "etcdctl");

    public static string Etcdutl => Path.Combine(EtcdDirectory, "etcdutl");

    /// <summary>Returns the path of etcdctl.</summary>
    /// <param name="version">The etcdctl version, either 3.5 or 3.4. Version 3.4 is still widely installed.</param>
    public static string EtcdctlOf(string version) =>
        version == "3.4" ? Path.Combine(Etcd34.Value, "etcdctl") : Etcdctl;

    /// <summary>The etcd 3.4 server binary.</summary>
    public static string Etcd34Server => Path.Combine(Etcd34.Value, "etcd");

    /// <summary>
    /// The directory of the scripts that start a real Kubernetes cluster from packages, or <c>null</c> if that
    /// directory does not exist. It is expected next to the repository.
    /// </summary>
    public static string? KubeScripts => SharedDirectory("kube");

    /// <summary>
    /// The directory of the script that starts hosts for kubeadm, or <c>null</c> if it does not exist.
    /// </summary>
    public static string? KubeadmScripts => SharedDirectory("kubeadm");

    static string? SharedDirectory(string name) =>
        Path.GetFullPath(Path.Combine(RepositoryRoot, "..", "shared", name)) is var directory
        && Directory.Exists(directory)
            ? directory
            : null;

    static readonly Lazy<string> Etcd35 = new(() => UnpackRelease("sid"));
    static readonly Lazy<string> Etcd34 = new(() => UnpackRelease("bookworm"));

    /// <summary>
    /// The directory that contains etcd, etcdctl and etcdutl 3.5. If ETCD_BIN is set, its directory is used. Otherwise,
    /// the unpacked Debian packages are used.
    /// </summary>
    static string EtcdDirectory =>
        Environment.GetEnvironmentVariable("ETCD_BIN") is { Length: > 0 } etcd
            ? Path.GetDirectoryName(
                RequireFile(Path.GetFullPath(etcd), "set ETCD_BIN to the path of an etcd 3.5 binary")
            )!
            : Etcd35.Value;

    static string UnpackRelease(string release)
    {
        var result = Shell.Run(Path.Combine(RepositoryRoot, ".ci/etcd"), release);
        return result.ExitCode == 0 ? result.Output.Trim() : throw new MissingProgramException(result.Error.Trim());
    }

    static string RequireFile(string path, string hint) =>
        File.Exists(path) ? path : throw new FileNotFoundException($"{path} does not exist; {hint}.");

    static string FindRepositoryRoot()
    {
        for (
            var directory = AppContext.BaseDirectory;
            directory is not null;
            directory = Path.GetDirectoryName(directory)
        )
        {
            if (File.Exists(Path.Combine(directory, "Operator.sln")))
                return directory;
        }
        throw new DirectoryNotFoundException(
            $"Operator.sln was not found in any parent directory of {AppContext.BaseDirectory}; run from a checkout of"
                + $" the repository."
        );
    }
}
