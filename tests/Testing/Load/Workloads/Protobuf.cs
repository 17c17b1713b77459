namespace Testing.Load;

/// <summary>Writes protobuf fields to a span. Only the wire types that the workloads send are supported.</summary>
public ref struct ProtobufWriter(Span<byte> to)
{
    readonly Span<byte> to = to;

    public int Length { get; private set; }

    public void Bytes(int field, scoped ReadOnlySpan<byte> value)
    {
        Raw(((ulong)field << 3) | 2);
        Raw((ulong)value.Length);
        value.CopyTo(to[Length..]);
        Length += value.Length;
    }

    public void Number(int field, long value)
    {
        Raw((ulong)field << 3);
        Raw((ulong)value);
    }

    void Raw(ulong value)
    {
        while (value >= 0x80)
        {
            to[Length++] = (byte)(value | 0x80);
            value >>= 7;
        }
        to[Length++] = (byte)value;
    }
}

/// <summary>
/// Reads the top-level fields of a message. The input may be truncated, even in the middle of a field.
/// </summary>
public ref struct ProtobufReader(ReadOnlySpan<byte> from)
{
    ReadOnlySpan<byte> rest = from;

    public int Field { get; private set; }

    /// <summary>The value of a varint field, or the length of a length-delimited field.</summary>
    public ulong Number { get; private set; }

    /// <summary>The content of a length-delimited field, which may be truncated.</summary>
    public ReadOnlySpan<byte> Content { get; private set; }

    /// <summary>Returns the content of the first length-delimited field with this number, or an empty span.</summary>
    public static ReadOnlySpan<byte> ContentOf(ReadOnlySpan<byte> message, int field)
    {
        var reader = new ProtobufReader(message);
        while (reader.Next())
        {
            if (reader.Field == field)
                return reader.Content;
        }
        return [];
    }

    /// <summary>Returns the value of the first varint field with this number, or zero.</summary>
    public static long NumberOf(ReadOnlySpan<byte> message, int field)
    {
        var reader = new ProtobufReader(message);
        while (reader.Next())
        {
            if (reader.Field == field)
                return (long)reader.Number;
        }
        return 0;
    }

    public bool Next()
    {
        if (rest.IsEmpty)
            return false;
        var key = Raw();
        Field = (int)(key >> 3);
        Number = Raw();
        if ((key & 7) == 2)
        {
            var length = (int)Math.Min(Number, (ulong)rest.Length);
            Content = rest[..length];
            rest = rest[length..];
        }
        return true;
    }

    ulong Raw()
    {
        ulong value = 0;
        for (var shift = 0; !rest.IsEmpty; shift += 7)
        {
            var next = rest[0];
            rest = rest[1..];
            value |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80)
                break;
        }
        return value;
    }
}
