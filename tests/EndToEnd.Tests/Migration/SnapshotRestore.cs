namespace EndToEnd.Tests;

/// <summary>
/// Runs <c>etcdutl snapshot restore</c> or <c>store snapshot restore</c>, depending on the product of the target
/// cluster.
/// </summary>
static class SnapshotRestore
{
    public static Task RunAsync(LoopbackCluster cluster, MemberProcess member, string file, params string[] more) =>
        RunAsync(cluster.Product == Product.Etcd ? Binaries.Etcdutl : Binaries.Store, cluster, member, file, more);

    public static async Task RunAsync(
        string tool,
        LoopbackCluster cluster,
        MemberProcess member,
        string file,
        params string[] more
    )
    {
        string[] arguments =
        [
            "snapshot",
            "restore",
            file,
            "--data-dir",
            member.DataDirectory,
            "--name",
            member.Name,
            "--initial-cluster",
            cluster.InitialCluster,
            "--initial-cluster-token",
            cluster.Token,
            "--initial-advertise-peer-urls",
            member.PeerUrl,
            .. more,
        ];
        (await Shell.RunAsync(tool, arguments, null, TimeSpan.FromSeconds(60))).Succeeded();
    }
}
