using System.Buffers;

namespace Store.State;

/// <summary>
/// Counts the comparisons and operations of an encoded transaction, including nested ones, without parsing it. Each
/// takes two bytes on the wire and about a hundred as an object.
/// </summary>
public ref struct TxnOperationCount
{
    /// <summary>Protobuf refuses what nests deeper than 100.</summary>
    const int NestingMax = 128;

    SequenceReader<byte> reader;
    long left;

    /// <summary>More than any list may have, since transactions in it have lists of their own.</summary>
    public static long Most(int operationsMax) => 64L * operationsMax;

    /// <summary>Counts no further than one more than <paramref name="most"/>.</summary>
    public static long Count(in ReadOnlySequence<byte> message, long most)
    {
        var parts = new TxnOperationCount { reader = new(message), left = most };
        parts.CountTxn(message.Length, nesting: 0);
        return most - parts.left;
    }

    /// <summary>False when there is nothing more to count: they are too many, or what comes is no message, as who
    /// parses it will find, too.</summary>
    bool CountTxn(long end, int nesting)
    {
        while (reader.Consumed < end)
        {
            if (!TryReadField(end, out var field, out var fieldEnd))
                return false;
            // Comparisons are 1, and operations 2 and 3.
            if (field is not (2 or 3))
                reader.Advance(fieldEnd - reader.Consumed);
            else if (!CountOperation(fieldEnd, nesting + 1))
                return false;
        }
        return true;
    }

    bool CountOperation(long end, int nesting)
    {
        while (reader.Consumed < end)
        {
            if (!TryReadField(end, out var field, out var fieldEnd))
                return false;
            // A transaction is 4.
            if (field != 4)
                reader.Advance(fieldEnd - reader.Consumed);
            else if (nesting > NestingMax || !CountTxn(fieldEnd, nesting + 1))
                return false;
        }
        return true;
    }

    /// <param name="field">Zero for what is no message.</param>
    bool TryReadField(long end, out uint field, out long fieldEnd)
    {
        const int Number = 0,
            Fixed64 = 1,
            Message = 2,
            Group = 3,
            Fixed32 = 5;
        (field, fieldEnd) = (0, 0);
        if (--left < 0 || !TryReadNumber(out var tag))
            return false;
        ulong length = 0;
        switch (tag & 7)
        {
            case Number when TryReadNumber(out _):
                break;
            case Fixed64:
                length = 8;
                break;
            case Message when TryReadNumber(out var bytes):
                (field, length) = (tag >> 3, bytes);
                break;
            case Fixed32:
                length = 4;
                break;
            case Group:
                // Nobody sends them, and what stands in one has no length to pass it by.
                left = -1;
                return false;
            default:
                return false;
        }
        fieldEnd = reader.Consumed + (long)length;
        return fieldEnd <= end;
    }

    /// <summary>As protobuf reads tags and lengths: what is above 32 bits does not count.</summary>
    bool TryReadNumber(out uint number)
    {
        number = 0;
        for (var shift = 0; shift < 70 && reader.TryRead(out var next); shift += 7)
        {
            if (shift < 32)
                number |= (uint)(next & 0x7f) << shift;
            if (next < 0x80)
                return true;
        }
        return false;
    }
}
