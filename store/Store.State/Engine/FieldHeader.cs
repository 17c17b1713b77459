using static Google.Protobuf.WireFormat;

namespace Store.State.Engine;

/// <summary>The tag of a protobuf field and the number that follows it.</summary>
/// <param name="Value">The value of a numeric field, or the length of a length-delimited field.</param>
public readonly record struct FieldHeader(ulong Tag, ulong Value)
{
    /// <summary>The field number. As in the protobuf library, the bits of the tag above 32 are ignored.</summary>
    public int Number => GetTagFieldNumber((uint)Tag);

    public WireType WireType => GetTagWireType((uint)Tag);

    public bool HasContent => WireType == WireType.LengthDelimited;

    /// <summary>The number of bytes of the field that follow the header.</summary>
    public ulong ContentBytes => HasContent ? Value : 0;

    /// <summary>Whether the header shows where the field ends. It does not for groups and invalid wire types.</summary>
    public bool HasKnownSize =>
        WireType is WireType.Varint or WireType.LengthDelimited or WireType.Fixed64 or WireType.Fixed32;
}
