namespace Testing;

/// <summary>Locates the programs that tests run.</summary>
public static class Binaries
{
    static readonly Lazy<string> Etcd35 = new(() => Unpack("sid"));
    static readonly Lazy<string> Etcd34 = new(() => Unpack("bookworm"));

    public static string Of(Product product) => product == Product.Store ? Store : Etcd;

    /// <summary>
    /// The store under test. Tiers 2 and 3 set STORE_BIN to the native executable that they have just built. Otherwise,
    /// it is the store that was built with the tests.
    /// </summary>
    public static string Store =>
        RequireFile(
            Environment.GetEnvironmentVariable("STORE_BIN") ?? Repository.Built("store/Store", "store"),
            "build store/Store, or set STORE_BIN to the path of a store executable"
        );

    /// <summary>The native store of the last release with a lower feature level.</summary>
    public static string PreviousStore =>
        RequireFile(Repository.At("out/store-previous/store"), "run `make upgrade-binaries`");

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
    /// The directory that contains etcd, etcdctl and etcdutl 3.5. If ETCD_BIN is set, its directory is used. Otherwise,
    /// the unpacked Debian packages are used.
    /// </summary>
    static string EtcdDirectory =>
        Environment.GetEnvironmentVariable("ETCD_BIN") is { Length: > 0 } etcd
            ? Path.GetDirectoryName(
                RequireFile(Path.GetFullPath(etcd), "set ETCD_BIN to the path of an etcd 3.5 binary")
            )!
            : Etcd35.Value;

    static string Unpack(string release)
    {
        Prerequisite.RequireTier2("etcd");
        var result = Shell.Run(Repository.At("tests/environments/etcd/get"), release);
        return result.ExitCode == 0 ? result.Output.Trim() : throw new FileNotFoundException(result.Error.Trim());
    }

    static string RequireFile(string path, string hint) =>
        File.Exists(path) ? path : throw new FileNotFoundException($"{path} does not exist; {hint}.");
}
