using Store.Raft;
using Store.Raft.Log;
using Store.Storage.Files;

namespace Store.Storage.Snapshots;

/// <summary>Describes one file of a snapshot.</summary>
readonly record struct SnapshotPart(string Name, long SizeBytes, uint Crc);

/// <summary>
/// Represents the "snapshot" file in a received engine directory, which records the snapshot's Raft metadata and its
/// files. The manifest is written last, so a directory that contains it is complete.
/// <code>
/// format 1
/// index 500
/// term 3
/// voter 8e9e05c52164694d
/// learner 91bc3c398fb3c146
/// part 3f2a99c1 4194304 000012.sst
/// crc32c 1f2e3d4c
/// </code>
/// </summary>
sealed record SnapshotManifest(SnapshotMetadata Metadata, IReadOnlyList<SnapshotPart> Parts)
{
    internal const ulong Format = 1;
    internal const string Name = "snapshot";

    internal void Write(string directory) => ChecksummedText.Write(Path.Combine(directory, Name), Lines());

    /// <summary>Reads the manifest, or returns <c>null</c> if the directory does not contain one.</summary>
    internal static SnapshotManifest? Read(string directory)
    {
        var path = Path.Combine(directory, Name);
        if (ChecksummedText.Read(path) is not { } lines)
            return null;
        lines.RequireFormat(Format);
        var parts = lines.All("part").Select(line => ReadPart(lines, line)).ToList();
        return new(ReadMetadata(lines), parts);
    }

    /// <summary>
    /// Returns whether the directory contains the complete snapshot with the given index and term. Every file must be
    /// present and have its full size. Returns <c>false</c> if the directory is corrupt or partially deleted.
    /// </summary>
    internal static bool IsComplete(string directory, LogIndex index, Term term) =>
        Disk.ReadOrDefaultIfCorrupt(() => Read(directory)) is { } manifest
        && (manifest.Metadata.Index, manifest.Metadata.Term) == (index, term)
        && manifest.Parts.All(part =>
            new FileInfo(Path.Combine(directory, part.Name)) is { Exists: true } file && file.Length == part.SizeBytes
        );

    internal static IEnumerable<(string, string)> MetadataLines(SnapshotMetadata metadata) =>
        [
            ("format", $"{Format}"),
            ("index", $"{metadata.Index}"),
            ("term", $"{metadata.Term}"),
            .. metadata.Config.Voters.Select(voter => ("voter", $"{voter}")),
            .. metadata.Config.Learners.Select(learner => ("learner", $"{learner}")),
        ];

    internal static SnapshotMetadata ReadMetadata(ChecksummedLines lines) =>
        new(
            new(lines.Number("index")),
            new(lines.Number("term")),
            new([.. Nodes(lines, "voter")], [.. Nodes(lines, "learner")])
        );

    static IEnumerable<NodeId> Nodes(ChecksummedLines lines, string role) =>
        lines.All(role).Select(value => new NodeId(lines.Parse(value, hexadecimal: true)));

    IEnumerable<(string, string)> Lines() =>
        [.. MetadataLines(Metadata), .. Parts.Select(part => ("part", $"{part.Crc:x8} {part.SizeBytes} {part.Name}"))];

    static SnapshotPart ReadPart(ChecksummedLines lines, string line)
    {
        var words = line.Split(' ', 3);
        return new(
            lines.FileName(words[^1]),
            (long)lines.Parse(words.ElementAtOrDefault(1) ?? ""),
            (uint)lines.Parse(words[0], hexadecimal: true)
        );
    }
}
