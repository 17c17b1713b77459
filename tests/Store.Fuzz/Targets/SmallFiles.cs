using Store.State.Engine;
using Store.Storage;
using Store.Storage.Data;
using Store.Storage.Snapshots;

namespace Store.Fuzz;

/// <summary>
/// Fuzzes the parsers of the small metadata files in a data directory. A valid checksum is appended unless the input
/// already contains a checksum.
/// </summary>
sealed class SmallFiles : Parser
{
    public override IEnumerable<byte[]> Seeds() =>
        [
            Utf8("format 1\ncluster cdf818194e3a8c32\nmember 8e9e05c52164694d\n"),
            Utf8("format 1\ndirectory engine-00000002\ninstalled 500 3\n"),
            Utf8($"format {SnapshotManifest.Format}\nindex 5\nterm 3\nvoter 1\npart 3f2a99c1 4 identity\n"),
            Utf8("format 1\ncluster 1\nmember 2\napplied 3\nwal /a\npeer 4 learner http://a:1\n"),
            Utf8("format 1\ncrc32c 1f2e3d4c\n"),
        ];

    public override void Run(byte[] input)
    {
        var text = Text(input);
        var content = text.Contains("crc32c", StringComparison.Ordinal)
            ? input
            : Utf8($"{text}crc32c {Crc32C.Compute(Utf8(text)):x8}\n");
        var member = Scratch.PathOf("files/member");
        Read("identity", content, () => DataDirectory.ReadIdentity(Scratch.PathOf("files")));
        Read("current", content, () => Path.GetFullPath(StateDirectories.Read(member)!.Current));
        Read(SnapshotManifest.Name, content, () => SnapshotManifest.IsComplete(member, new(5), new(3)));
        Read("peers", content, () => PeersFile.TryRead(member));
    }

    static void Read(string name, byte[] content, Action read)
    {
        _ = Scratch.Write($"files/member/{name}", content);
        try
        {
            read();
        }
        catch (StorageException)
        {
            // Rejecting the input is a valid outcome.
        }
    }
}
