using System.Buffers;
using System.Buffers.Binary;

namespace Store.Storage.Bolt;

/// <summary>
/// A leaf or branch page under construction. An element that is larger than a page gets its own page with overflow
/// pages.
/// </summary>
sealed class BoltPage(ushort flags)
{
    internal const int Bytes = 4096;

    readonly List<BoltElement> elements = [];
    readonly ArrayBufferWriter<byte> content = new();
    int used = BoltFormat.PageHeaderBytes;

    internal int Count => elements.Count;

    /// <summary>The first key, which stays valid after <see cref="Clear"/> until an element is added.</summary>
    internal ReadOnlyMemory<byte> FirstKey => elements[0].Key;

    /// <summary>The ID of the child page that the first element references.</summary>
    internal ulong FirstChild => elements[0].Child;

    internal bool Fits(in BoltElement element) => elements.Count == 0 || used + element.SizeBytes <= Bytes;

    /// <summary>Adds a copy of an element.</summary>
    internal void Add(in BoltElement element)
    {
        elements.Add(element with { Key = Copy(element.Key), Value = Copy(element.Value) });
        used += element.SizeBytes;
    }

    /// <summary>The number of pages needed, including overflow pages.</summary>
    internal int Pages => Math.Max(1, (used + Bytes - 1) / Bytes);

    internal void Clear()
    {
        elements.Clear();
        content.ResetWrittenCount();
        used = BoltFormat.PageHeaderBytes;
    }

    /// <summary>Serializes the page.</summary>
    /// <param name="image">Receives the page and any overflow pages in file format.</param>
    internal void Render(Span<byte> image, ulong id)
    {
        image.Clear();
        BoltFormat.WritePageHeader(image, id, flags, elements.Count, Pages - 1);
        var position = BoltFormat.PageHeaderBytes + elements.Count * BoltFormat.ElementBytes;
        for (var i = 0; i < elements.Count; i++)
        {
            var start = BoltFormat.PageHeaderBytes + i * BoltFormat.ElementBytes;
            var element = elements[i];
            if (flags == BoltFormat.LeafPage)
                WriteLeaf(image[start..], element, position - start);
            else
                WriteBranch(image[start..], element, position - start);
            element.Key.Span.CopyTo(image[position..]);
            element.Value.Span.CopyTo(image[(position + element.Key.Length)..]);
            position += element.Key.Length + element.Value.Length;
        }
    }

    ReadOnlyMemory<byte> Copy(ReadOnlyMemory<byte> bytes)
    {
        var copy = content.GetMemory(bytes.Length)[..bytes.Length];
        bytes.CopyTo(copy);
        content.Advance(bytes.Length);
        return copy;
    }

    static void WriteLeaf(Span<byte> at, in BoltElement element, int position)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(at, element.Flags);
        BinaryPrimitives.WriteInt32LittleEndian(at[4..], position);
        BinaryPrimitives.WriteInt32LittleEndian(at[8..], element.Key.Length);
        BinaryPrimitives.WriteInt32LittleEndian(at[12..], element.Value.Length);
    }

    static void WriteBranch(Span<byte> at, in BoltElement element, int position)
    {
        BinaryPrimitives.WriteInt32LittleEndian(at, position);
        BinaryPrimitives.WriteInt32LittleEndian(at[4..], element.Key.Length);
        BinaryPrimitives.WriteUInt64LittleEndian(at[8..], element.Child);
    }
}

/// <summary>An element of a leaf or branch page.</summary>
/// <param name="Flags">The flags of a leaf element.</param>
/// <param name="Child">The child page ID of a branch element.</param>
readonly record struct BoltElement(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value, uint Flags, ulong Child)
{
    internal int SizeBytes => BoltFormat.ElementBytes + Key.Length + Value.Length;
}
