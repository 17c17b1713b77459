using System.Formats.Tar;
using System.IO.Compression;
using Store.Protocol.Replication;

namespace EndToEnd.Tests;

/// <summary>The files that one version has written, in a temporary directory. See tests/releases/README.md.</summary>
sealed class Fixture : IDisposable
{
    const string Archive = "data.tar.gz";

    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("store-fixture-");

    public static IEnumerable<string> Versions =>
        Directory.GetDirectories(Repository.At("tests/releases")).Select(path => Path.GetFileName(path)).Order();

    public string Snapshot => At("snapshot.db");
    public string Backups => At("backups");
    public string BackupKey => At("backup-key");

    /// <summary>The <see cref="ClusterContent"/> of the snapshot and of the latest backup.</summary>
    public string BackupContent => At("backup.txt");

    /// <summary>The <see cref="ClusterContent"/> of the sites.</summary>
    public string SiteContent => At("sites.txt");

    public static Fixture Extract(string version)
    {
        var fixture = new Fixture();
        using var file = File.OpenRead(Repository.At("tests/releases", version, Archive));
        using var tar = new GZipStream(file, CompressionMode.Decompress);
        TarFile.ExtractToDirectory(tar, fixture.directory.FullName, overwriteFiles: false);
        return fixture;
    }

    /// <summary>Creates the sites a and b, with one member each and no TLS, because certificates expire.</summary>
    public static LoopbackCluster[] CreateSites()
    {
        LoopbackCluster[] sites = [Create(), Create()];
        SiteSettings.Apply(sites);
        return sites;

        static LoopbackCluster Create() => LoopbackCluster.Create(Product.Store, 1, directory: null, "--bcrypt-cost=4");
    }

    /// <summary>Waits until the replication status of a member meets a condition.</summary>
    public static async Task<ReplicationStatus> UntilAsync(
        MemberProcess member,
        Func<ReplicationStatus, bool> condition
    )
    {
        using var root = await WhenServingAsync(() =>
            UserClient.ConnectAsync(member, "root", certificates: null, default)
        );
        return await new ReplicationService.ReplicationServiceClient(root.Invoker).UntilAsync(condition, default);
    }

    /// <summary>Repeats a call until the member has started to serve.</summary>
    public static Task<T> WhenServingAsync<T>(Func<Task<T>> call) =>
        Wait.ForAsync(call, _ => true, isTransient: error => error is Grpc.Core.RpcException);

    public string DataDirectory(int site) => At($"site-{SiteSettings.NameOf(site)}");

    public void Save(string version)
    {
        var target = Directory.CreateDirectory(Repository.At("tests/releases", version)).FullName;
        using var file = new FileStream(Path.Combine(target, Archive), FileMode.CreateNew);
        using var tar = new GZipStream(file, CompressionLevel.SmallestSize);
        TarFile.CreateFromDirectory(directory.FullName, tar, includeBaseDirectory: false);
    }

    public void Dispose() => directory.Delete(recursive: true);

    string At(string name) => Path.Combine(directory.FullName, name);
}
