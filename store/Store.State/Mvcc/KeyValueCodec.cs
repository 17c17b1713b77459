using Store.Raft;
using Store.State.Engine;

namespace Store.State.Mvcc;

/// <summary>
/// Encodes and decodes mvccpb.KeyValue without the protobuf library. The output is identical to protobuf's, with fields
/// in numeric order and default values omitted.
/// </summary>
static class KeyValueCodec
{
    const byte KeyTag = 0x0a,
        CreateTag = 0x10,
        ModTag = 0x18,
        VersionTag = 0x20,
        ValueTag = 0x2a,
        LeaseTag = 0x30;

    public static int Size(in KeyValueFields fields) =>
        SizeOf(fields.Key.Length, fields.Create, fields.Mod, fields.Version, fields.Value.Length, fields.Lease);

    public static int SizeOf(int keyBytes, long create, long mod, long version, int valueBytes, long lease) =>
        BytesSize(keyBytes)
        + NumberSize(create)
        + NumberSize(mod)
        + NumberSize(version)
        + BytesSize(valueBytes)
        + NumberSize(lease);

    /// <summary>Writes into a buffer of at least <see cref="Size"/> bytes.</summary>
    public static void Write(Span<byte> buffer, in KeyValueFields fields)
    {
        WriteBytes(ref buffer, KeyTag, fields.Key);
        WriteNumber(ref buffer, CreateTag, fields.Create);
        WriteNumber(ref buffer, ModTag, fields.Mod);
        WriteNumber(ref buffer, VersionTag, fields.Version);
        WriteBytes(ref buffer, ValueTag, fields.Value);
        WriteNumber(ref buffer, LeaseTag, fields.Lease);
    }

    public static byte[] Encode(in KeyValueFields fields)
    {
        var bytes = new byte[Size(fields)];
        Write(bytes, fields);
        return bytes;
    }

    public static byte[] WithoutValue(ReadOnlySpan<byte> encoded) => Encode(Read(encoded) with { Value = default });

    /// <summary>
    /// Decodes the output of <see cref="Write"/>. Rows come from checksummed engine blocks, so malformed input is an
    /// invariant violation.
    /// </summary>
    public static KeyValueFields Read(ReadOnlySpan<byte> encoded)
    {
        var fields = new KeyValueFields();
        while (!encoded.IsEmpty)
        {
            var tag = encoded[0];
            Invariant.Require(ProtobufReader.TryReadField(ref encoded, out var field, out var content));
            switch (tag)
            {
                case KeyTag:
                    fields.Key = content;
                    break;
                case CreateTag:
                    fields.Create = (long)field.Value;
                    break;
                case ModTag:
                    fields.Mod = (long)field.Value;
                    break;
                case VersionTag:
                    fields.Version = (long)field.Value;
                    break;
                case ValueTag:
                    fields.Value = content;
                    break;
                case LeaseTag:
                    fields.Lease = (long)field.Value;
                    break;
                default:
                    Invariant.Require(tag is KeyTag);
                    break;
            }
        }
        return fields;
    }

    /// <summary>Returns the encoded size of the key field, which is all that etcd stores for a deletion.</summary>
    public static int KeyFieldSize(ReadOnlySpan<byte> key) => BytesSize(key.Length);

    /// <summary>Returns the encoded size of an embedded message field whose field number is below 16.</summary>
    public static int FieldSize(int messageBytes) => 1 + Varint.Size((ulong)messageBytes) + messageBytes;

    public static int BytesSize(int bytes) => bytes == 0 ? 0 : FieldSize(bytes);

    public static int NumberSize(long number) => number == 0 ? 0 : 1 + Varint.Size((ulong)number);

    public static void WriteBytes(ref Span<byte> buffer, byte tag, ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty)
            return;
        buffer[0] = tag;
        buffer = buffer[1..];
        Varint.Write(ref buffer, (ulong)bytes.Length);
        bytes.CopyTo(buffer);
        buffer = buffer[bytes.Length..];
    }

    public static void WriteNumber(ref Span<byte> buffer, byte tag, long number)
    {
        if (number == 0)
            return;
        buffer[0] = tag;
        buffer = buffer[1..];
        Varint.Write(ref buffer, (ulong)number);
    }
}

/// <summary>The fields of one mvccpb.KeyValue. The key and value point into the original buffer.</summary>
ref struct KeyValueFields
{
    public ReadOnlySpan<byte> Key;
    public long Create;
    public long Mod;
    public long Version;
    public ReadOnlySpan<byte> Value;
    public long Lease;
}
