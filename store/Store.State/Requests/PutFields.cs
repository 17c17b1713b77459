using Store.Protocol.Etcdserverpb;
using Store.State.Engine;

namespace Store.State.Requests;

/// <summary>
/// A PutRequest whose key and value point into the original buffer. Most writes are puts, and reading them from the
/// wire and the log without creating protobuf objects halves their allocations.
/// </summary>
public ref struct PutFields
{
    // Each tag combines a field number of etcdserverpb.PutRequest with its wire type.
    const byte KeyTag = 1 << 3 | 2,
        ValueTag = 2 << 3 | 2,
        LeaseTag = 3 << 3,
        PrevKvTag = 4 << 3,
        IgnoreValueTag = 5 << 3,
        IgnoreLeaseTag = 6 << 3;

    public ReadOnlySpan<byte> Key { get; private set; }

    public ReadOnlySpan<byte> Value { get; private set; }

    public long Lease { get; private set; }

    public bool PrevKv { get; private set; }

    public bool IgnoreValue { get; private set; }

    public bool IgnoreLease { get; private set; }

    public static PutFields From(PutRequest request) =>
        new()
        {
            Key = request.Key.Span,
            Value = request.Value.Span,
            Lease = request.Lease,
            PrevKv = request.PrevKv,
            IgnoreValue = request.IgnoreValue,
            IgnoreLease = request.IgnoreLease,
        };

    /// <summary>
    /// Tries to read a PutRequest that has only known fields. If this method returns <c>false</c>, the caller must fall
    /// back to the protobuf parser.
    /// </summary>
    public static bool TryRead(ReadOnlySpan<byte> message, out PutFields fields)
    {
        fields = default;
        while (!message.IsEmpty)
        {
            var tag = message[0];
            message = message[1..];
            if (!Varint.TryRead(ref message, out var number))
                return false;
            switch (tag)
            {
                case KeyTag when Varint.TryReadBytes(ref message, number, out var key):
                    fields.Key = key;
                    break;
                case ValueTag when Varint.TryReadBytes(ref message, number, out var value):
                    fields.Value = value;
                    break;
                case LeaseTag:
                    fields.Lease = (long)number;
                    break;
                case PrevKvTag:
                    fields.PrevKv = number != 0;
                    break;
                case IgnoreValueTag:
                    fields.IgnoreValue = number != 0;
                    break;
                case IgnoreLeaseTag:
                    fields.IgnoreLease = number != 0;
                    break;
                default:
                    return false;
            }
        }
        return true;
    }
}
