using System.Buffers.Binary;
using Store.Raft;
using Store.State.Engine;
using Store.Storage.Wal;
using Xunit;
using static Store.Storage.Tests.WalTestHelpers;

namespace Store.Storage.Tests;

/// <summary>
/// Verifies the result of reading a damaged WAL. The read must return the complete content, return everything except
/// the last record and report a notice, or fail with an error that names the file and offset. Silent data loss and
/// other exceptions are never acceptable.
/// </summary>
public sealed class WalDamageTests : IDisposable
{
    const int Records = 8;

    readonly TemporaryDirectory directory = new();
    readonly string path;
    readonly byte[] image;

    /// <summary>The end offset of each record. The first record is the segment's opening record.</summary>
    readonly List<int> ends = [];
    readonly List<string> contents = [];

    public WalDamageTests()
    {
        using (var log = Log())
        {
            RecordBoundary(log);
            for (ulong i = 1; i <= Records; i++)
            {
                // Write short records, records that span several sectors, and values with whole sectors of zeros, which
                // could be mistaken for a torn write.
                var data =
                    i % 3 == 0 ? new byte[1500] : [.. Enumerable.Range(0, (int)i * 150).Select(b => (byte)(b + 1))];
                log.Persist([new(i, i % 2 == 0 ? CreateHardState(i, 1, i - 1) : null, [Entry(i, 1, data)], null)]);
                RecordBoundary(log);
            }
        }
        path = Segment.PathOf(directory.Path, 1);
        image = File.ReadAllBytes(path);
    }

    public void Dispose() => directory.Dispose();

    WriteAheadLog Log() => WriteAheadLog.Open(directory.Path, SmallSegments).Log;

    void RecordBoundary(WriteAheadLog _)
    {
        var bytes = File.ReadAllBytes(Segment.PathOf(directory.Path, 1));
        ends.Add(Frame.RoundUp(bytes.AsSpan().LastIndexOfAnyExcept((byte)0) + 1));
        contents.Add(WalRecovery.Read(directory.Path, default)!.Content.Describe());
    }

    (WalContent? Content, string? Rejection) Reopen(byte[] bytes)
    {
        if (new FileInfo(path).Length > bytes.Length)
            File.WriteAllBytes(path, []);
        using (var file = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Write))
            RandomAccess.Write(file, bytes, 0);
        try
        {
            return (WalRecovery.Read(directory.Path, default)!.Content, null);
        }
        catch (StorageException e)
        {
            Assert.Contains(path, e.Message, StringComparison.Ordinal);
            Assert.Contains("offset ", e.Message, StringComparison.Ordinal);
            return (null, e.Message);
        }
    }

    byte[] Damaged(Action<byte[]> damage)
    {
        var copy = (byte[])image.Clone();
        damage(copy);
        return copy;
    }

    /// <summary>Returns the number of records that end at or before <paramref name="offset"/>.</summary>
    int CompleteRecordsBefore(int offset) => ends.Count(end => end <= offset);

    [Fact]
    public void A_segment_truncated_at_any_byte_is_rejected()
    {
        for (
            var length = 0;
            length < image.Length;
            length += length < Frame.Sector || length > ends[^2] && length < ends[^1] ? 1 : 97
        )
            Assert.NotNull(Reopen(image[..length]).Rejection);
    }

    [Fact]
    [Tier2]
    public void Zeroing_a_segment_from_any_offset_never_loses_data_silently()
    {
        for (var from = Frame.Sector * 2; from < ends[^1]; from += from > ends[^3] ? 1 : 5)
        {
            var (content, rejection) = Reopen(Damaged(bytes => bytes.AsSpan(from).Clear()));
            if (rejection is not null)
                continue;
            var recovered = contents.IndexOf(content!.Describe());
            Assert.True(recovered >= CompleteRecordsBefore(from) - 1, $"zeros from {from}");
            // If the zeroed region starts exactly at the end of a record, the log cannot be distinguished from one that
            // simply ends there.
            if (recovered < Records && !ends.Contains(from))
                Assert.NotNull(content!.Notice);
        }
    }

    [Fact]
    public void A_last_record_with_missing_sectors_is_discarded_with_a_notice()
    {
        var start = ends[^2];
        var sectors = (ends[^1] - start) / Frame.Sector;
        Assert.True(sectors >= 3);
        for (var missing = 1; missing < 1 << sectors; missing++)
        {
            var torn = Damaged(bytes =>
            {
                for (var sector = 0; sector < sectors; sector++)
                {
                    if ((missing >> sector & 1) != 0)
                        bytes.AsSpan(start + (sector * Frame.Sector), Frame.Sector).Clear();
                }
            });
            var (content, rejection) = Reopen(torn);
            Assert.Null(rejection);
            Assert.Equal(contents[^2], content!.Describe());
            if (missing != (1 << sectors) - 1)
                Assert.Contains($"offset {start}:", content!.Notice!, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void A_discarded_torn_record_never_reappears()
    {
        File.WriteAllBytes(path, Damaged(bytes => bytes.AsSpan(ends[^2], Frame.Sector).Clear()));
        var (log, content) = WriteAheadLog.Open(directory.Path, SmallSegments);
        using (log)
        {
            Assert.NotNull(content!.Notice);
            Assert.True(Frame.IsBlank(File.ReadAllBytes(path).AsSpan(ends[^2])));
            log.Append(Entry(Records, 2, "new"));
        }
        var reopened = Read(directory.Path);
        Assert.Null(reopened.Notice);
        Assert.Equal(new Term(2), reopened.Entries[^1].Term);
    }

    [Fact]
    public void A_missing_sector_before_the_last_record_is_rejected()
    {
        for (var at = Frame.Sector; at < ends[^2]; at += Frame.Sector)
        {
            if (Frame.IsBlank(image.AsSpan(at, Frame.Sector)))
                continue;
            Assert.NotNull(Reopen(Damaged(bytes => bytes.AsSpan(at, Frame.Sector).Clear())).Rejection);
        }
    }

    [Fact]
    [Tier2]
    public void A_flipped_bit_anywhere_in_a_record_is_rejected()
    {
        var random = new Random(7);
        for (var at = 0; at < ends[^1]; at++)
        {
            // Flip every bit in and around the headers. Elsewhere, flip one bit in each byte of the last record and one
            // bit in every third byte of the other records.
            var flipsAllBits = at < 64 || ends.Exists(end => at >= end - 4 && at < end + Frame.HeaderBytes + 4);
            if (!flipsAllBits && at < ends[^2] && at % 3 != 0)
                continue;
            for (var bit = flipsAllBits ? 0 : random.Next(8); bit < 8; bit += flipsAllBits ? 1 : 8)
                Assert.True(
                    Reopen(Damaged(bytes => bytes[at] ^= (byte)(1 << bit))).Rejection is not null,
                    $"byte {at}, bit {bit}"
                );
        }
    }

    [Fact]
    public void A_flipped_bit_after_the_last_record_loses_no_data()
    {
        var random = new Random(8);
        for (var at = ends[^1]; at < image.Length; at += random.Next(1, 60))
        {
            var (content, rejection) = Reopen(Damaged(bytes => bytes[at] ^= (byte)(1 << random.Next(8))));
            // A flipped bit where the next record would start is indistinguishable from a corrupt record.
            if (at < ends[^1] + Frame.Sector && rejection is not null)
                continue;
            Assert.Null(rejection);
            Assert.Equal(contents[^1], content!.Describe());
            Assert.NotNull(content!.Notice);
        }
    }

    [Fact]
    public void Reordered_or_duplicated_records_are_rejected()
    {
        Assert.NotNull(
            Reopen(Damaged(bytes => image.AsSpan(ends[0], ends[1] - ends[0]).CopyTo(bytes.AsSpan(ends[1])))).Rejection
        );
        Assert.NotNull(
            Reopen(
                Damaged(bytes => image.AsSpan(ends[^2], ends[^1] - ends[^2]).CopyTo(bytes.AsSpan(ends[^1])))
            ).Rejection
        );
    }

    [Fact]
    public void An_unknown_format_version_is_rejected_with_both_versions()
    {
        Assert.Contains(
            "segment header is corrupt",
            Reopen(Damaged(bytes => bytes[8] = 3)).Rejection!,
            StringComparison.Ordinal
        );
        var rejection = Reopen(
            Damaged(bytes =>
            {
                bytes[8] = 2;
                BinaryPrimitives.WriteUInt32LittleEndian(
                    bytes.AsSpan(12),
                    Crc32C.Compute(2, bytes.AsSpan(16..Frame.Sector))
                );
            })
        ).Rejection;
        Assert.Matches("format version 2.*version 1", rejection);
    }
}
