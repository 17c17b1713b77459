using System.Buffers;
using System.Collections.Immutable;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Store.Rpc.Json;
using Store.State.Auth;
using Store.State.Keyspaces;

namespace Store.Rpc.Audit;

/// <summary>The details of a request that the audit log records.</summary>
/// <param name="Access">The keys and the lease that the request reads or writes.</param>
public sealed record AuditSubject(IMessage Request, RequiredAccess? Access = null)
{
    /// <summary>
    /// The revision that the request operates on. It is recorded for requests that do not specify a key.
    /// </summary>
    public long Revision { get; init; }

    public bool IsDryRun { get; init; }

    /// <summary>Returns the subject with its keys and leases in the form that the tenant's client sent.</summary>
    internal AuditSubject AsSeenBy(Tenant? tenant)
    {
        if (tenant is null || Access is null)
            return this;
        var keys = Access.Keys.Select(each =>
            each with
            {
                Key = ToClient(each.Key),
                RangeEnd = ToClient(each.RangeEnd),
            }
        );
        var leases = Access.Leases.Select(each => each with { Lease = new(tenant.Keyspace.Lease(each.Lease.Value)) });
        return this with { Access = Access with { Keys = [.. keys], Leases = [.. leases] } };

        // A stream's request is not translated if an earlier stage has rejected it.
        ByteString ToClient(ByteString key) =>
            tenant.Keys.Contains(key.Span) ? tenant.Keyspace.ToClient(key)
            : key == tenant.Keys.To && !tenant.IsRoleTenant ? ByteString.CopyFrom(0)
            : key;
    }
}

/// <summary>Writes an <see cref="AuditSubject"/> as JSON fields. Values and passwords are never written.</summary>
static class AuditedRequest
{
    /// <summary>The maximum size of the line buffer that a thread retains for reuse, in bytes.</summary>
    public const int MaxRetainedBufferBytes = 64 << 10;
    const int MaxKeyBytes = 1 << 10;

    /// <summary>The names of the fields that contain stored values, credentials or certificates.</summary>
    static readonly string[] SensitiveFields =
    [
        "value",
        "password",
        "hashedPassword",
        "token",
        "key_pem",
        "certificate_pem",
        "client_ca_pem",
        "issuer",
    ];

    /// <summary>Writes the fields that describe a request.</summary>
    /// <param name="withNames">
    /// Whether to also write the request's string fields, which contain user and role names.
    /// </param>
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

    static bool TryWriteRequest(Utf8JsonWriter json, IMessage redacted, int maxBytes)
    {
        if (redacted.CalculateSize() > maxBytes)
            return false;
        var text = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(text, MessageWriter.Options))
            MessageWriter.Write(writer, redacted);
        if (text.WrittenCount > maxBytes)
            return false;
        json.WritePropertyName("request");
        json.WriteRawValue(text.WrittenSpan, skipInputValidation: true);
        return true;
    }

    /// <summary>
    /// Writes the list of keys that a request accesses. Modified keys and read-only keys have separate limits, so that
    /// a large number of reads cannot hide the writes. The keys in each group share a size limit: the more keys there
    /// are, the more each key is truncated.
    /// </summary>
    static void Write(Utf8JsonWriter json, ImmutableArray<KeyAccess> keys, AuditLineLimits limits)
    {
        var written = keys.Where(key => key.Writes).Take(limits.WrittenKeys).ToList();
        var read = keys.Where(key => !key.Writes).Take(limits.ReadKeys).ToList();
        json.WriteStartArray("keys");
        foreach (var group in (ReadOnlySpan<List<KeyAccess>>)[written, read])
        {
            var fields = group.Count + group.Count(key => !key.RangeEnd.IsEmpty);
            foreach (var key in group)
                Write(json, key, Math.Min(MaxKeyBytes, limits.KeysBytes / fields));
        }
        json.WriteEndArray();
        if (keys.Length - written.Count - read.Count is > 0 and var more)
            json.WriteNumber("omittedKeys", more);
    }

    static void Write(Utf8JsonWriter json, KeyAccess access, int maxBytes)
    {
        json.WriteStartObject();
        json.WriteString("access", access.Writes ? "write" : "read");
        Write(json, "key", access.Key, maxBytes);
        if (!access.RangeEnd.IsEmpty)
            Write(json, "rangeEnd", access.RangeEnd, maxBytes);
        if (Math.Max(access.Key.Length, access.RangeEnd.Length) > maxBytes)
            json.WriteBoolean("truncated", true);
        json.WriteEndObject();
    }

    /// <summary>
    /// Writes a key as text, or as base64 if the key is binary. JSON escaping of binary data would need up to six bytes
    /// per input byte.
    /// </summary>
    static void Write(Utf8JsonWriter json, string name, ByteString bytes, int maxBytes)
    {
        const int maxEscapeBytes = 16;
        var shown = bytes.Span[..Math.Min(bytes.Length, maxBytes)];
        if (
            System.Text.Unicode.Utf8.IsValid(shown)
            && JsonEncodedText.Encode(shown, MessageWriter.Options.Encoder) is var text
            && text.EncodedUtf8Bytes.Length <= shown.Length + maxEscapeBytes
        )
            json.WriteString(name, text);
        else
            json.WriteBase64String(name + "Base64", shown);
    }

    static void WriteNames(Utf8JsonWriter json, IMessage message, AuditLineLimits limits)
    {
        foreach (var field in message.Descriptor.Fields.InDeclarationOrder())
        {
            if (field.FieldType != FieldType.String || SensitiveFields.Contains(field.Name))
                continue;
            var value = field.Accessor.GetValue(message);
            if (value is string { Length: > 0 } text)
                json.WriteString(field.Name == "user" ? "userName" : field.Name, limits.Truncate(text));
            else if (value is IList<string> { Count: > 0 } names)
            {
                json.WriteStartArray(field.JsonName);
                foreach (var name in names.Take(limits.ReadKeys))
                    json.WriteStringValue(AuditLineLimits.Unauthorized.Truncate(name));
                json.WriteEndArray();
            }
        }
    }

    /// <summary>Returns a copy of the message with sensitive fields cleared at every nesting level.</summary>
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
            if (SensitiveFields.Contains(field.Name))
                field.Accessor.Clear(message);
            else if (field.FieldType == FieldType.Message && field.IsRepeated)
                foreach (var inner in (System.Collections.IList)field.Accessor.GetValue(message))
                    Clear((IMessage)inner!);
            else if (field.FieldType == FieldType.Message && field.Accessor.GetValue(message) is IMessage inner)
                Clear(inner);
        }
    }
}
