namespace Store;

/// <summary>`etcdutl snapshot` and `etcdutl version`. Since etcd 3.6 no other program of etcd's restores
/// snapshots.</summary>
static class EtcdutlCommand
{
    public const string Name = "etcdutl";

    const string Rest =
        "there is only `etcdutl snapshot` and `etcdutl version` here: the other commands are for etcd's own files, and "
        + "`store inspect` tells what a data directory of this store holds";

    public static int Run(string[] arguments, TextWriter output, TextWriter error)
    {
        // Flags may stand before the command, too.
        if (Array.IndexOf(arguments, "snapshot") is >= 0 and var at)
            return SnapshotCommand.Run([.. arguments[(at + 1)..], .. arguments[..at]], output, error);
        if (arguments is ["version", ..])
        {
            output.WriteLine(EtcdPrograms.VersionOf(Name));
            return 0;
        }
        error.WriteLine($"{Name}: {Rest}");
        return 1;
    }
}
