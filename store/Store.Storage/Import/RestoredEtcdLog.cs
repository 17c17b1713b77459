using System.Text;
using Google.Protobuf;
using Store.State.Engine;
using Store.Storage.Data;
using Store.Storage.Files;
using Store.Storage.Wal;

namespace Store.Storage.Import;

/// <summary>
/// The WAL that <c>etcdutl snapshot restore</c> writes: the IDs, one committed entry in term 1 for each member, and a
/// snapshot record at the last entry. Any other WAL is not accepted, because it may be ahead of etcd's database.
/// </summary>
/// <param name="MembersJson">The members as a JSON array in etcd's format, in the order of their entries.</param>
public sealed record RestoredEtcdLog(DataOwner Owner, byte[] MembersJson, ulong LastIndex)
{
    const string FirstSegment = "0000000000000000-0000000000000000.wal";
    const int MaxRecordBytes = 64 << 10;
    const int MaxMembers = 256;

    /// <summary>The values of walpb.Record.type.</summary>
    enum RecordType : ulong
    {
        Metadata = 1,
        Entry,
        HardState,
        Checksum,
        Snapshot,
    }

    /// <summary>
    /// Reads a WAL directory. Returns <c>null</c> if the WAL is missing or corrupt, or etcd has used it.
    /// </summary>
    public static RestoredEtcdLog? Read(string directory)
    {
        var path = Path.Combine(directory, FirstSegment);
        if (!Disk.Exists(path) || Directory.EnumerateFiles(directory, "*.wal").Count(WalFiles.IsEtcdFile) != 1)
            return null;
        return Disk.Try(path, "cannot be read", () =>
        {
            using var file = new BinaryReader(File.OpenRead(path));
            try
            {
                return Parse(ReadRecords(file).Take(MaxMembers).ToArray());
            }
            catch (IOException e) when (e is InvalidProtocolBufferException or EndOfStreamException)
            {
                return null;
            }
            catch (InvalidDataException)
            {
                return null;
            }
        });
    }

    static RestoredEtcdLog? Parse((RecordType Type, Fields Data)[] records)
    {
        if (
            records
            is not [

                (RecordType.Checksum, _),

                (RecordType.Metadata, var ids),

                (RecordType.Snapshot, _),
                .. { Length: > 0 } entries,

                (RecordType.HardState, var hardState),

                (RecordType.Snapshot, var snapshot),
            ]
        )
            return null;
        // The field numbers are those of raftpb.HardState (term), walpb.Snapshot (index), raftpb.Entry (type, data),
        // raftpb.ConfChange (context) and etcdserverpb.Metadata (member, cluster).
        const ulong configChange = 1;
        if (
            hardState.Number(1) != 1
            || snapshot.Number(1) != (ulong)entries.Length
            || !entries.All(entry => entry.Type == RecordType.Entry && entry.Data.Number(1) == configChange)
        )
            return null;
        var members = entries.Select(entry => Encoding.UTF8.GetString(new Fields(entry.Data.Bytes(4)).Bytes(4)));
        return new(
            new(ids.Number(2), new(ids.Number(1))),
            Encoding.UTF8.GetBytes($"[{string.Join(',', members)}]"),
            (ulong)entries.Length
        );
    }

    /// <summary>
    /// Reads records up to the zeros that fill the preallocated file. Each record has an eight-byte header with its
    /// length in the low seven bytes, is padded to eight bytes, and holds the CRC-32C of all data so far.
    /// </summary>
    static IEnumerable<(RecordType, Fields)> ReadRecords(BinaryReader file)
    {
        var crc = Crc32C.Start;
        while (file.BaseStream.Position < file.BaseStream.Length && file.ReadUInt64() is not 0 and var header)
        {
            var length = header & ~(0xffUL << 56);
            if (length > MaxRecordBytes)
                throw new InvalidDataException();
            var record = new Fields(file.ReadBytes((int)length));
            file.BaseStream.Position += -(long)length & 7;
            crc = Crc32C.Add(crc, record.Bytes(3));
            if (record.Number(2) != Crc32C.Finish(crc))
                throw new InvalidDataException();
            yield return ((RecordType)record.Number(1), new(record.Bytes(3)));
        }
    }

    /// <summary>The fields of a protobuf message by number.</summary>
    sealed class Fields
    {
        readonly Dictionary<int, ulong> numbers = [];
        readonly Dictionary<int, byte[]> bytes = [];

        public Fields(byte[] message)
        {
            using var input = new CodedInputStream(message);
            while (input.ReadTag() is not 0 and var tag)
                if (WireFormat.GetTagWireType(tag) == WireFormat.WireType.Varint)
                    numbers[WireFormat.GetTagFieldNumber(tag)] = input.ReadUInt64();
                else if (WireFormat.GetTagWireType(tag) == WireFormat.WireType.LengthDelimited)
                    bytes[WireFormat.GetTagFieldNumber(tag)] = input.ReadBytes().ToByteArray();
                else
                    input.SkipLastField();
        }

        public ulong Number(int field) => numbers.GetValueOrDefault(field);

        public byte[] Bytes(int field) => bytes.GetValueOrDefault(field, []);
    }
}
