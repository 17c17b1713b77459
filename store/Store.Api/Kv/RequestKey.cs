using System.Text;
using Store.State.Engine;

namespace Store.Api.Kv;

/// <summary>Extracts the key from the first bytes of an encoded <c>etcdserverpb.KV</c> request.</summary>
static class RequestKey
{
    /// <summary>Returns the key of a Range, Put, or DeleteRange request. A truncated key ends with "...".</summary>
    public static string FromFirstField(ReadOnlySpan<byte> request) => Text(Field(request, 1));

    /// <summary>
    /// Returns the key of the first comparison in a transaction. If the transaction has no comparisons, returns the key
    /// of its first operation.
    /// </summary>
    public static string FromTxn(ReadOnlySpan<byte> txn)
    {
        const int Compare = 1,
            Success = 2,
            Failure = 3,
            ComparedKey = 3,
            NestedTxn = 4;
        if (Field(txn, Compare).Bytes is { IsEmpty: false } compare)
            return Text(Field(compare.Span, ComparedKey));
        var operation = Field(txn, Success).Bytes;
        if (operation.IsEmpty)
            operation = Field(txn, Failure).Bytes;
        // The field number identifies the type of the operation. In every type, the key is the first field.
        for (var kind = 1; kind < NestedTxn; kind++)
        {
            if (Field(operation.Span, kind).Bytes is { IsEmpty: false } request)
                return Text(Field(request.Span, 1));
        }
        return Field(operation.Span, NestedTxn).Bytes is { IsEmpty: false } nested ? FromTxn(nested.Span) : "";
    }

    static string Text((ReadOnlyMemory<byte> Bytes, bool IsWhole) key) =>
        key.Bytes.IsEmpty ? "" : Printable(key.Bytes.Span) + (key.IsWhole ? "" : "...");

    static string Printable(ReadOnlySpan<byte> key)
    {
        var text = new StringBuilder();
        foreach (var b in key)
            _ = b is >= (byte)' ' and <= (byte)'~' ? text.Append((char)b) : text.Append($"\\x{b:x2}");
        return text.ToString();
    }

    static (ReadOnlyMemory<byte> Bytes, bool IsWhole) Field(ReadOnlySpan<byte> message, int fieldNumber)
    {
        while (ProtobufReader.TryReadHeader(ref message, out var field))
        {
            var length = (int)Math.Min((ulong)message.Length, field.ContentBytes);
            if (field.HasContent && field.Number == fieldNumber)
                return (message[..length].ToArray(), (ulong)length == field.ContentBytes);
            message = message[length..];
        }
        return (default, true);
    }
}
