using System.Buffers.Binary;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Store.Protocol;
using Store.Raft.Log;
using Store.State.Engine;
using Store.Storage.Files;

namespace Store.Storage.Snapshots;

/// <summary>
/// Receives the chunks of one snapshot and writes its files to a directory. The input is untrusted, so the order, file
/// names, sizes and checksums are all verified.
/// </summary>
/// <param name="freeBytes">
/// Returns the number of bytes that may still be written. If <c>null</c>, there is no limit.
/// </param>
sealed class SnapshotReceiver(string directory, Func<long>? freeBytes = null) : IDisposable
{
    /// <summary>
    /// The number of bytes written between syncs. Frequent syncs prevent a backlog of dirty pages from delaying WAL
    /// syncs.
    /// </summary>
    const long MaxUnsyncedBytes = 4 << 20;

    readonly List<SnapshotPart> expected = [];
    readonly List<SnapshotPart> received = [];

    /// <summary>The files received in the previous round, keyed by name.</summary>
    Dictionary<string, SnapshotPart> previousRound = [];
    SnapshotMetadata? metadata;
    SafeFileHandle? file;
    uint chunkNumber;
    uint crc;
    long offset;
    long synced;

    /// <summary>
    /// The snapshot's metadata once all files have been received and are durable; otherwise <c>null</c>.
    /// </summary>
    internal SnapshotMetadata? Completed { get; private set; }

    /// <summary>
    /// Whether ownership of the directory has been transferred, in which case disposal does not delete it.
    /// </summary>
    internal bool IsOwnershipTransferred { get; set; }

    bool HasAllParts => received.Count == expected.Count;

    internal void Receive(ReadOnlySpan<byte> chunk)
    {
        var kind = SnapshotChunk.Validate(chunk, chunkNumber);
        if (kind is null)
            throw InvalidChunk("is corrupt, missing or out of order");
        if (Completed is not null || (kind == SnapshotChunkKind.Begin ? !HasAllParts : metadata is null))
            throw InvalidChunk("is unexpected at this point in the transfer");
        var content = chunk[SnapshotChunk.HeaderBytes..];
        switch (kind)
        {
            case SnapshotChunkKind.Begin:
                Begin(content);
                break;
            case SnapshotChunkKind.Data:
                Append(content);
                break;
            case SnapshotChunkKind.PartEnd:
                EndPart(content);
                break;
            case SnapshotChunkKind.PartUnchanged:
                ReusePart(content);
                break;
            case SnapshotChunkKind.End:
                Complete();
                break;
            default:
                throw InvalidChunk($"has unknown kind {(int)kind}, so the sender runs a newer version");
        }
        chunkNumber++;
    }

    void Begin(ReadOnlySpan<byte> content)
    {
        var lines = ChecksummedText.Parse("snapshot header", Encoding.UTF8.GetString(content));
        lines.RequireFormat(SnapshotManifest.Format);
        metadata = SnapshotManifest.ReadMetadata(lines);
        previousRound = received.ToDictionary(part => part.Name, StringComparer.Ordinal);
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
                throw InvalidChunk($"lists an invalid or duplicate file '{words[^1]}'");
            expected.Add(new(words[2], (long)lines.Parse(words[1]), 0));
        }
        Disk.CreateDirectory(directory);
        foreach (
            var path in previousRound
                .Keys.Where(name => !names.Contains(name))
                .Select(name => Path.Combine(directory, name))
        )
            Disk.Try(path, "cannot be deleted", () => File.Delete(path));
        RequireSpace();
    }

    /// <summary>
    /// Rejects a snapshot that does not fit on the disk. Filling the disk would use up the space that the WAL and the
    /// current state need.
    /// </summary>
    void RequireSpace()
    {
        var needed = expected.Sum(part =>
            (decimal)part.SizeBytes - previousRound.GetValueOrDefault(part.Name).SizeBytes
        );
        if (freeBytes?.Invoke() is { } free && needed > free)
            throw new StorageException(
                ExitCode.DiskFull,
                $"{directory}: the snapshot does not fit on the disk: it needs {needed} bytes, but only {free} are"
                    + $" available; free disk space or expand the volume"
            );
    }

    SafeFileHandle OpenPart()
    {
        if (file is not null)
            return file;
        if (HasAllParts)
            throw InvalidChunk("starts a file that the header does not list");
        var path = PartPath;
        crc = Crc32C.Start;
        offset = 0;
        synced = 0;
        return file = Disk.Try(path, "cannot be created", () =>
            File.OpenHandle(path, FileMode.Create, FileAccess.Write)
        );
    }

    string PartPath => Path.Combine(directory, expected[received.Count].Name);

    void Append(ReadOnlySpan<byte> content)
    {
        var part = OpenPart();
        if (content.Length > expected[received.Count].SizeBytes - offset)
            throw InvalidChunk("exceeds the file size declared in the header");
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
        if (offset - synced < MaxUnsyncedBytes)
            return;
        Disk.DataSync(part, PartPath);
        synced = offset;
    }

    void EndPart(ReadOnlySpan<byte> content)
    {
        var part = OpenPart();
        if (offset != expected[received.Count].SizeBytes)
            throw InvalidChunk($"ends a file prematurely after {offset} bytes");
        if (ChecksumIn(content) != Crc32C.Finish(crc))
            throw InvalidChunk("ends a file with a checksum mismatch");
        Disk.DataSync(part, PartPath);
        part.Dispose();
        file = null;
        received.Add(expected[received.Count] with { Crc = Crc32C.Finish(crc) });
    }

    void ReusePart(ReadOnlySpan<byte> content)
    {
        if (file is not null || HasAllParts)
            throw InvalidChunk("is unexpected at this point in the transfer");
        var part = expected[received.Count] with { Crc = ChecksumIn(content) };
        if (previousRound.GetValueOrDefault(part.Name) != part)
            throw InvalidChunk(
                $"marks file '{part.Name}' as unchanged, but no matching file was received in the previous transfer"
                    + $" round"
            );
        received.Add(part);
    }

    uint ChecksumIn(ReadOnlySpan<byte> content) =>
        content.Length == sizeof(uint)
            ? BinaryPrimitives.ReadUInt32LittleEndian(content)
            : throw InvalidChunk("is truncated");

    /// <summary>
    /// Syncs the directory entries of all files and then durably writes the manifest, so that a directory with a
    /// manifest is always complete.
    /// </summary>
    void Complete()
    {
        if (!HasAllParts)
            throw InvalidChunk("ends the snapshot before its last file");
        Disk.SyncDirectory(directory);
        new SnapshotManifest(metadata!, received).Write(directory);
        Completed = metadata;
    }

    StorageException InvalidChunk(string problem) =>
        new(
            $"the received snapshot cannot be used: chunk {chunkNumber} {problem}; the leader will resend the snapshot"
        );

    public void Dispose()
    {
        file?.Dispose();
        if (!IsOwnershipTransferred && Directory.Exists(directory))
            StateDirectories.Remove(directory);
    }
}
