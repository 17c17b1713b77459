using System.Buffers;
using System.Collections.Immutable;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Store.Rpc.Json;
using Store.State;

namespace Store.Rpc.Audit;

/// <summary>What the audit log records about a request.</summary>
/// <param name="Access">The keys and the lease that the request reads or writes.</param>
public sealed record AuditSubject(IMessage Request, RequiredAccess? Access = null)
{
    /// <summary>Identifies what is changed by a request that names no key.</summary>
    public long Revision { get; init; }

    public bool IsDryRun { get; init; }
}

/// <summary>Writes an <see cref="AuditSubject"/> as JSON fields. Values and passwords are never written.</summary>
static class AuditedRequest
{
    /// <summary>A thread does not keep a larger line buffer.</summary>
    public const int BytesMax = 64 << 10;
    const int TextMax = 1 << 10;

    /// <summary>Fields that hold what clients store, or what proves who they are.</summary>
    static readonly string[] Secret = ["value", "password", "hashedPassword"];

    /// <param name="withNames">The request's string fields name users and roles.</param>
    public static void Write(
        Utf8JsonWriter json,
        AuditSubject subject,
        AuditLevel level,
        AuditLineLimits limits,
        bool withNames = false
    )
    {
        var (message, access) = subject;
        if (access is { Keys.IsEmpty: false })
            Write(json, access.Keys, limits);
        if (access is { Leases: [var lease, ..] })
            json.WriteString("lease", lease.Lease.Value.ToString("x"));
        if (withNames)
            WriteNames(json, message, limits);
        if (subject.Revision != 0)
            json.WriteNumber("revision", subject.Revision);
        if (subject.IsDryRun)
            json.WriteBoolean("dryRun", true);
        if (level == AuditLevel.Request && !TryWriteRequest(json, Redact(message), limits.RequestBytes))
            json.WriteBoolean("requestOmitted", true);
    }

    static bool TryWriteRequest(Utf8JsonWriter json, IMessage redacted, int bytesMax)
    {
        if (redacted.CalculateSize() > bytesMax)
            return false;
        var text = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(text, MessageWriter.Options))
            MessageWriter.Write(writer, redacted);
        if (text.WrittenCount > bytesMax)
            return false;
        json.WritePropertyName("request");
        json.WriteRawValue(text.WrittenSpan, skipInputValidation: true);
        return true;
    }

    /// <summary>Written keys have limits of their own, so that other keys cannot hide them. The more keys there are,
    /// the shorter each is truncated.</summary>
    static void Write(Utf8JsonWriter json, ImmutableArray<KeyAccess> keys, AuditLineLimits limits)
    {
        var written = keys.Where(key => key.Writes).Take(limits.WrittenKeys).ToList();
        var read = keys.Where(key => !key.Writes).Take(limits.ReadKeys).ToList();
        json.WriteStartArray("keys");
        foreach (var group in (ReadOnlySpan<List<KeyAccess>>)[written, read])
        {
            var fields = group.Count + group.Count(key => !key.RangeEnd.IsEmpty);
            foreach (var key in group)
                Write(json, key, Math.Min(TextMax, limits.KeysBytes / fields));
        }
        json.WriteEndArray();
        if (keys.Length - written.Count - read.Count is > 0 and var more)
            json.WriteNumber("moreKeys", more);
    }

    static void Write(Utf8JsonWriter json, KeyAccess access, int bytesMax)
    {
        json.WriteStartObject();
        json.WriteString("access", access.Writes ? "write" : "read");
        Write(json, "key", access.Key, bytesMax);
        if (!access.RangeEnd.IsEmpty)
            Write(json, "rangeEnd", access.RangeEnd, bytesMax);
        if (Math.Max(access.Key.Length, access.RangeEnd.Length) > bytesMax)
            json.WriteBoolean("truncated", true);
        json.WriteEndObject();
    }

    /// <summary>Binary keys are written in base64. JSON escapes would take up to six bytes for each byte.</summary>
    static void Write(Utf8JsonWriter json, string name, ByteString bytes, int bytesMax)
    {
        const int escapeBytesMax = 16;
        var shown = bytes.Span[..Math.Min(bytes.Length, bytesMax)];
        if (
            System.Text.Unicode.Utf8.IsValid(shown)
            && JsonEncodedText.Encode(shown, MessageWriter.Options.Encoder) is var text
            && text.EncodedUtf8Bytes.Length <= shown.Length + escapeBytesMax
        )
            json.WriteString(name, text);
        else
            json.WriteBase64String(name + "Base64", shown);
    }

    static void WriteNames(Utf8JsonWriter json, IMessage message, AuditLineLimits limits)
    {
        foreach (var field in message.Descriptor.Fields.InDeclarationOrder())
            if (
                field is { FieldType: FieldType.String, IsRepeated: false }
                && !Secret.Contains(field.Name)
                && field.Accessor.GetValue(message) is string { Length: > 0 } text
            )
                json.WriteString(field.Name == "user" ? "userName" : field.Name, limits.Shorten(text));
    }

    /// <summary>A copy without secrets, at any depth.</summary>
    static IMessage Redact(IMessage message)
    {
        var copy = message.Descriptor.Parser.ParseFrom(message.ToByteString());
        Clear(copy);
        return copy;
    }

    static void Clear(IMessage message)
    {
        foreach (var field in message.Descriptor.Fields.InDeclarationOrder())
        {
            if (Secret.Contains(field.Name))
                field.Accessor.Clear(message);
            else if (field.FieldType == FieldType.Message && field.IsRepeated)
                foreach (var inner in (System.Collections.IList)field.Accessor.GetValue(message))
                    Clear((IMessage)inner!);
            else if (field.FieldType == FieldType.Message && field.Accessor.GetValue(message) is IMessage inner)
                Clear(inner);
        }
    }
}
