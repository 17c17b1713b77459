using System.Buffers.Binary;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Store.Protocol;
using Store.Raft;
using Store.State;

namespace Store.Storage;

/// <summary>Takes the pieces of one snapshot and writes them to a folder. Nothing is believed: order, names, sizes and
/// checksums are verified.</summary>
/// <param name="freeBytes">How many more bytes may be written. Null for no limit.</param>
sealed class SnapshotReceiver(string folder, Func<long>? freeBytes = null) : IDisposable
{
    /// <summary>Synced as it comes in, so that the log's syncs do not have to wait for a pile of somebody else's
    /// pages.</summary>
    const long UnsyncedBytesMax = 4 << 20;

    readonly List<SnapshotPart> expected = [];
    readonly List<SnapshotPart> received = [];

    /// <summary>The files of the round before, by their names.</summary>
    Dictionary<string, SnapshotPart> kept = [];
    SnapshotMetadata? metadata;
    SafeFileHandle? file;
    uint pieces;
    uint crc;
    long offset;
    long synced;

    /// <summary>Set when everything has arrived and is durable.</summary>
    internal SnapshotMetadata? Completed { get; private set; }

    /// <summary>The folder has an owner from here on.</summary>
    internal bool IsHandedOver { get; set; }

    bool HasAllParts => received.Count == expected.Count;

    internal void Take(ReadOnlySpan<byte> piece)
    {
        var kind = SnapshotPiece.Check(piece, pieces);
        if (kind is null)
            throw Broken("is damaged, missing or out of order");
        if (Completed is not null || (kind == SnapshotPieceKind.Begin ? !HasAllParts : metadata is null))
            throw Broken("does not belong here");
        var content = piece[SnapshotPiece.HeaderBytes..];
        switch (kind)
        {
            case SnapshotPieceKind.Begin:
                Begin(content);
                break;
            case SnapshotPieceKind.Data:
                Append(content);
                break;
            case SnapshotPieceKind.PartEnd:
                EndPart(content);
                break;
            case SnapshotPieceKind.PartKept:
                KeepPart(content);
                break;
            case SnapshotPieceKind.End:
                Complete();
                break;
            default:
                throw Broken($"is of the unknown kind {(int)kind}; the sender's version is newer");
        }
        pieces++;
    }

    void Begin(ReadOnlySpan<byte> content)
    {
        var lines = ChecksummedText.Parse("the snapshot's header", Encoding.UTF8.GetString(content));
        lines.RequireFormat(SnapshotManifest.Format);
        metadata = SnapshotManifest.ReadMetadata(lines);
        kept = received.ToDictionary(part => part.Name, StringComparer.Ordinal);
        expected.Clear();
        received.Clear();
        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (var line in lines.All("part"))
        {
            var words = line.Split(' ', 3);
            if (
                words.Length != 3
                || !ChecksummedLines.IsFileName(words[2])
                || words[2] == SnapshotManifest.Name
                || !names.Add(words[2])
            )
                throw Broken($"names the file '{words[^1]}'");
            expected.Add(new(words[2], (long)lines.Parse(words[1]), 0));
        }
        Disk.CreateFolder(folder);
        foreach (var path in kept.Keys.Where(name => !names.Contains(name)).Select(name => Path.Combine(folder, name)))
            Disk.Try(path, "cannot be deleted", () => File.Delete(path));
        RequireSpace();
    }

    /// <summary>Writing until the disk is full would take the space that the log and the current state need.</summary>
    void RequireSpace()
    {
        var needed = expected.Sum(part => (decimal)part.SizeBytes - kept.GetValueOrDefault(part.Name).SizeBytes);
        if (freeBytes?.Invoke() is { } free && needed > free)
            throw new StorageException(
                ExitCode.DiskFull,
                $"{folder}: the snapshot does not fit on the disk: it needs {needed} bytes, and {free} are available;"
                    + " free space or grow the volume"
            );
    }

    SafeFileHandle OpenPart()
    {
        if (file is not null)
            return file;
        if (HasAllParts)
            throw Broken("has more files than were announced");
        var path = PartPath;
        (crc, offset, synced) = (Crc32C.Start, 0, 0);
        return file = Disk.Try(path, "cannot be created", () =>
            File.OpenHandle(path, FileMode.Create, FileAccess.Write)
        );
    }

    string PartPath => Path.Combine(folder, expected[received.Count].Name);

    void Append(ReadOnlySpan<byte> content)
    {
        var part = OpenPart();
        if (content.Length > expected[received.Count].SizeBytes - offset)
            throw Broken("has more bytes than were announced");
        try
        {
            RandomAccess.Write(part, content, offset);
        }
        catch (IOException e)
        {
            throw new StorageException($"{PartPath}: offset {offset}: cannot write: {e.Message}", e);
        }
        crc = Crc32C.Add(crc, content);
        offset += content.Length;
        if (offset - synced < UnsyncedBytesMax)
            return;
        Disk.DataSync(part, PartPath);
        synced = offset;
    }

    void EndPart(ReadOnlySpan<byte> content)
    {
        var part = OpenPart();
        if (offset != expected[received.Count].SizeBytes)
            throw Broken($"ends a file after {offset} bytes");
        if (ChecksumIn(content) != Crc32C.Finish(crc))
            throw Broken("ends a file with another checksum");
        Disk.DataSync(part, PartPath);
        part.Dispose();
        file = null;
        received.Add(expected[received.Count] with { Crc = Crc32C.Finish(crc) });
    }

    void KeepPart(ReadOnlySpan<byte> content)
    {
        if (file is not null || HasAllParts)
            throw Broken("does not belong here");
        var part = expected[received.Count] with { Crc = ChecksumIn(content) };
        if (kept.GetValueOrDefault(part.Name) != part)
            throw Broken($"keeps the file '{part.Name}', which is not here like that");
        received.Add(part);
    }

    uint ChecksumIn(ReadOnlySpan<byte> content) =>
        content.Length == sizeof(uint)
            ? BinaryPrimitives.ReadUInt32LittleEndian(content)
            : throw Broken("is cut short");

    /// <summary>The file "snapshot" comes last, durably, behind the names of all parts: a folder that has it is
    /// complete.</summary>
    void Complete()
    {
        if (!HasAllParts)
            throw Broken("ends the snapshot before its last file");
        Disk.SyncFolder(folder);
        new SnapshotManifest(metadata!, received).Write(folder);
        Completed = metadata;
    }

    StorageException Broken(string what) =>
        new($"the received snapshot cannot be used: piece {pieces} {what}; the leader sends it again");

    public void Dispose()
    {
        file?.Dispose();
        if (!IsHandedOver && Directory.Exists(folder))
            StateDirectories.Remove(folder);
    }
}
