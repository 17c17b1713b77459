using System.Buffers.Binary;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.Storage;
using Store.Storage.Files;
using Store.Storage.Wal;

namespace Store.Fuzz;

/// <summary>
/// Fuzzes WAL recovery. The first input record lists the corruptions to apply. The remaining input records are WAL
/// record payloads, to which valid checksums are added. An empty payload starts a new segment. Each corruption consists
/// of a 16-bit offset into the last segment and a byte to XOR at that offset. If that byte is zero, the entire sector
/// is cleared instead.
/// </summary>
sealed class WalSegments : Parser
{
    const int SegmentBytes = 8 << 10,
        SegmentsMax = 3;
    const ulong Salt = 42;

    readonly ScrubReader scrubber = new(pace: _ => { });

    public override IEnumerable<byte[]> Seeds()
    {
        SnapshotMetadata At(ulong index) => new(new(index), new(index == 0 ? 0UL : 1), MembershipConfig.Of([new(1)]));
        Entry[] entries =
        [
            new(new(1), new(1), EntryKind.Normal, Utf8("a")),
            new(new(1), new(2), EntryKind.Normal, Utf8("b")),
        ];
        byte[][] payloads =
        [
            Payload(frame => frame.Add(FrameItem.Opening, At(0))),
            Payload(frame => frame.Add(entries, 0, 2)),
            Payload(frame => frame.Add(new HardState(new(1), new(1), new(2)))),
            [],
            Payload(frame => frame.Add(FrameItem.Opening, At(2))),
            Payload(frame => frame.Add(entries, 1, 2)),
            Payload(frame => frame.Add(FrameItem.Start, At(9))),
        ];
        return
        [
            Records.Join([
                [],
                .. payloads,
            ]),
            Records.Join([
                [0, 6, 0],
                .. payloads,
            ]),
        ];
    }

    public override void Run(byte[] input)
    {
        var records = Records.Split(input);
        var segments = Segments(records.Skip(1));
        foreach (var corruption in records[0].Chunk(3).Where(chunk => chunk.Length == 3))
        {
            var offset = BinaryPrimitives.ReadUInt16LittleEndian(corruption) % SegmentBytes;
            segments[^1][offset] ^= corruption[2];
            if (corruption[2] == 0)
                Array.Clear(segments[^1], offset / Frame.Sector * Frame.Sector, Frame.Sector);
        }
        var directory = Directory.CreateDirectory(Scratch.PathOf("wal")).FullName;
        try
        {
            foreach (var (index, segment) in segments.Index())
                File.WriteAllBytes(Segment.PathOf(directory, (ulong)index + 1), segment);
            List<SegmentExtent> extents =
            [
                .. Segment.List(directory).Select(file => new SegmentExtent(file.Path, null)),
            ];
            _ = new SegmentScrub(scrubber, () => extents).FindCorruption();
            _ = WalRecovery.Read(directory, default)?.Content;
        }
        catch (StorageException)
        {
            // Rejecting the input is a valid outcome.
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    static List<byte[]> Segments(IEnumerable<byte[]> payloads)
    {
        List<byte[]> segments = [];
        var (sequence, offset) = (1UL, 0);
        StartSegment();
        foreach (var payload in payloads)
        {
            var size = Frame.RoundUp(Frame.HeaderBytes + payload.Length);
            if (payload.Length == 0 && segments.Count < SegmentsMax)
                StartSegment();
            else if (offset + size <= Segment.SealOffset(SegmentBytes))
            {
                payload.CopyTo(segments[^1], offset + Frame.HeaderBytes);
                Frame.Seal(segments[^1].AsSpan(offset, size), payload.Length, sequence++, Salt);
                offset += size;
            }
        }
        return segments;

        void StartSegment()
        {
            segments.Add(new byte[SegmentBytes]);
            var header = new SegmentHeader((ulong)segments.Count, Salt, SegmentBytes, sequence, default);
            header.Write(segments[^1].AsSpan(0, Frame.Sector));
            offset = Frame.Sector;
        }
    }

    static byte[] Payload(Action<FrameWriter> write)
    {
        var frame = new FrameWriter();
        write(frame);
        return frame.Finish(sequence: 1, Salt).Slice(Frame.HeaderBytes, frame.PayloadBytes).ToArray();
    }
}
