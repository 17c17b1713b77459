using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using Microsoft.Win32.SafeHandles;
using Store.Protocol;
using Store.Raft;
using Store.State.Engine;
using Store.Storage.Files;

namespace Store.Storage.Wal;

/// <summary>Identifies the cluster and member that own a WAL. If both IDs are zero, ownership is not checked.</summary>
public readonly record struct WalIdentity(ulong ClusterId, ulong MemberId);

/// <summary>
/// The header in the first sector of a segment.
/// <code>
///    0 magic "STOREWAL"
///    8 format version             u32
///   12 CRC                        u32   CRC-32C of the version and the rest of the sector
///   16 segment number             u64
///   24 salt                       u64
///   32 file size                  u64
///   40 sequence of first record   u64
///   48 cluster ID                 u64
///   56 member ID                  u64
/// </code>
/// </summary>
readonly record struct SegmentHeader(
    ulong Number,
    ulong Salt,
    long SegmentBytes,
    ulong FirstSequence,
    WalIdentity Identity
)
{
    internal const uint FormatVersion = 1;
    static ReadOnlySpan<byte> Magic => "STOREWAL"u8;

    internal static SegmentHeader New(ulong number, long segmentBytes, ulong firstSequence, WalIdentity identity)
    {
        Span<byte> salt = stackalloc byte[8];
        RandomNumberGenerator.Fill(salt);
        return new(number, BinaryPrimitives.ReadUInt64LittleEndian(salt), segmentBytes, firstSequence, identity);
    }

    internal void Write(Span<byte> sector)
    {
        sector.Clear();
        Magic.CopyTo(sector);
        BinaryPrimitives.WriteUInt32LittleEndian(sector[8..], FormatVersion);
        BinaryPrimitives.WriteUInt64LittleEndian(sector[16..], Number);
        BinaryPrimitives.WriteUInt64LittleEndian(sector[24..], Salt);
        BinaryPrimitives.WriteInt64LittleEndian(sector[32..], SegmentBytes);
        BinaryPrimitives.WriteUInt64LittleEndian(sector[40..], FirstSequence);
        BinaryPrimitives.WriteUInt64LittleEndian(sector[48..], Identity.ClusterId);
        BinaryPrimitives.WriteUInt64LittleEndian(sector[56..], Identity.MemberId);
        BinaryPrimitives.WriteUInt32LittleEndian(sector[12..], Crc32C.Compute(FormatVersion, sector[16..]));
    }

    internal static SegmentHeader Read(ReadOnlySpan<byte> sector, string path)
    {
        if (sector.Length < Frame.Sector || !sector[..8].SequenceEqual(Magic))
            throw WalCorruption.At(path, 0, "the file is not a WAL segment, or its header is corrupt");
        var version = BinaryPrimitives.ReadUInt32LittleEndian(sector[8..]);
        var intact =
            BinaryPrimitives.ReadUInt32LittleEndian(sector[12..]) == Crc32C.Compute(version, sector[16..Frame.Sector]);
        if (version != FormatVersion && intact)
        {
            throw new StorageException(
                ExitCode.DataIncompatible,
                $"{path}: offset 8: the WAL has format version {version}, but only version {FormatVersion} is"
                    + $" supported; run the release that wrote this WAL"
            );
        }
        if (version != FormatVersion || !intact)
            throw WalCorruption.At(path, 0, "the segment header is corrupt (CRC mismatch)");
        return new(
            BinaryPrimitives.ReadUInt64LittleEndian(sector[16..]),
            BinaryPrimitives.ReadUInt64LittleEndian(sector[24..]),
            BinaryPrimitives.ReadInt64LittleEndian(sector[32..]),
            BinaryPrimitives.ReadUInt64LittleEndian(sector[40..]),
            new(
                BinaryPrimitives.ReadUInt64LittleEndian(sector[48..]),
                BinaryPrimitives.ReadUInt64LittleEndian(sector[56..])
            )
        );
    }
}

/// <summary>Creates the exceptions that report WAL corruption.</summary>
static class WalCorruption
{
    internal static StorageException At(string path, long offset, string problem) =>
        new(ExitCode.DataCorrupt, $"{path}: offset {offset}: {problem}");
}

/// <summary>
/// A WAL segment file that is open for appending. It consists of a header sector, the records, zeroed free space, and a
/// seal in the last sector. The seal is written once the next segment exists, so that a missing next segment can be
/// detected.
/// </summary>
sealed class Segment : IDisposable
{
    internal const string Extension = ".wal";
    static ReadOnlySpan<byte> SealMagic => "WALSEAL1"u8;

    readonly SafeFileHandle file;
    DirectAppender? direct;
    long end;

    internal Segment(string path, SafeFileHandle file, SegmentHeader header, long end)
    {
        Path = path;
        this.file = file;
        Header = header;
        this.end = end;
    }

    internal string Path { get; }

    internal SegmentHeader Header { get; }

    internal long UsedBytes => end;

    internal bool HasSpaceFor(int frameBytes) => end + frameBytes <= SealOffset(Header.SegmentBytes);

    internal static long SealOffset(long segmentBytes) => segmentBytes - Frame.Sector;

    /// <summary>
    /// Returns the segment size needed for one record, including the header, the opening record and the seal.
    /// </summary>
    internal static long BytesFor(int frameBytes, int openingBytes) => frameBytes + openingBytes + (2 * Frame.Sector);

    internal static string PathOf(string directory, ulong number) =>
        System.IO.Path.Combine(directory, number.ToString("x16", CultureInfo.InvariantCulture) + Extension);

    /// <summary>Lists the segments in the directory, oldest first.</summary>
    internal static List<(ulong Number, string Path)> List(string directory)
    {
        var found = new List<(ulong, string)>();
        foreach (var path in Directory.EnumerateFiles(directory, "*" + Extension))
        {
            if (WalFiles.IsEtcdFile(path))
                continue;
            var name = System.IO.Path.GetFileNameWithoutExtension(path);
            if (
                name.Length != 16
                || !ulong.TryParse(name, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var number)
            )
                throw new StorageException(
                    ExitCode.DataIncompatible,
                    $"{path}: this file is not part of the WAL; move it out of the WAL directory"
                );
            found.Add((number, path));
        }
        found.Sort();
        return found;
    }

    /// <summary>Opens an existing segment whose records end at <paramref name="end"/>.</summary>
    internal static Segment Open(string path, SegmentHeader header, long end) =>
        new(
            path,
            Disk.Try(path, "cannot be opened", () => File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite)),
            header,
            end
        );

    /// <summary>Appends whole sectors. The data is not durable until <see cref="Sync"/> is called.</summary>
    internal void Append(ReadOnlySpan<byte> frame)
    {
        Invariant.Require(HasSpaceFor(frame.Length) && frame.Length % Frame.Sector == 0);
        // The last block contains the seal and may be incomplete, so it is always written through the page cache.
        if (DirectAppender.RoundUp(end + frame.Length) > SealOffset(Header.SegmentBytes))
            StopDirectAppends();
        Write(frame, end, direct);
        end += frame.Length;
    }

    /// <summary>
    /// Makes later appends bypass the page cache if the file system allows it. The file must have its final name.
    /// </summary>
    internal void StartDirectAppends() => direct = DirectAppender.TryOpen(Path, end);

    void StopDirectAppends()
    {
        direct?.Dispose();
        direct = null;
    }

    internal void WriteHeader()
    {
        Span<byte> sector = stackalloc byte[Frame.Sector];
        Header.Write(sector);
        Write(sector, 0);
        end = Frame.Sector;
    }

    internal void Sync() => Disk.DataSync(file, Path);

    /// <summary>
    /// Rewrites and syncs the last record. Syncing alone is not sufficient, because the kernel marks pages as clean
    /// after a failed sync even though they were not written. The file's modification time is preserved, because no new
    /// data is written.
    /// </summary>
    internal void RewriteLastRecord(ReadOnlySpan<byte> frame)
    {
        var written = File.GetLastWriteTimeUtc(file);
        Write(frame, end - frame.Length);
        Sync();
        try
        {
            File.SetLastWriteTimeUtc(file, written);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Only the file's owner can set its modification time; write permission is not sufficient.
        }
    }

    /// <summary>Writes the seal, which durably records that the WAL continues in the next segment.</summary>
    internal void WriteSeal(bool sync)
    {
        Span<byte> sector = stackalloc byte[Frame.Sector];
        sector.Fill(Frame.Padding);
        SealMagic.CopyTo(sector);
        BinaryPrimitives.WriteUInt64LittleEndian(sector[16..], Header.Number + 1);
        BinaryPrimitives.WriteUInt32LittleEndian(sector[8..], Crc32C.Compute(Header.Salt, sector[16..]));
        Write(sector, SealOffset(Header.SegmentBytes));
        if (sync)
            Sync();
    }

    internal static bool IsSealed(ReadOnlySpan<byte> sector, SegmentHeader header) =>
        sector[..8].SequenceEqual(SealMagic)
        && BinaryPrimitives.ReadUInt32LittleEndian(sector[8..]) == Crc32C.Compute(header.Salt, sector[16..]);

    /// <summary>
    /// Zeroes and syncs the range [from, to), so that the remains of a torn write can never be read as a record.
    /// </summary>
    internal void ZeroRange(long from, long to)
    {
        var zeros = new byte[1 << 20];
        for (var at = from; at < to; at += zeros.Length)
            Write(zeros.AsSpan(0, (int)Math.Min(zeros.Length, to - at)), at);
        Sync();
    }

    void Write(ReadOnlySpan<byte> bytes, long offset, DirectAppender? appender = null)
    {
        try
        {
            if (appender is null)
                RandomAccess.Write(file, bytes, offset);
            else
                appender.Append(bytes);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new StorageException($"{Path}: offset {offset}: cannot write {bytes.Length} bytes: {e.Message}", e);
        }
    }

    public void Dispose()
    {
        StopDirectAppends();
        file.Dispose();
    }
}
