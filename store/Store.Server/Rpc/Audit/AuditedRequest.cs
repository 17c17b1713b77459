using System.Buffers;
using System.Collections.Immutable;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Store.Protocol.V3electionpb;
using Store.Protocol.V3lockpb;
using Store.State;

namespace Store.Server;

/// <summary>What an audit tells of a request: which keys, leases, users and roles, and at the level Request all of it
/// but values and passwords.</summary>
static class AuditedRequest
{
    /// <summary>A thread does not keep a larger line buffer.</summary>
    public const int BytesMax = 64 << 10;
    const int TextMax = 1 << 10;

    /// <summary>Fields that hold what clients store, or what proves who they are.</summary>
    static readonly string[] Secret = ["value", "password", "hashedPassword"];

    public static string Shorten(string text, int most = TextMax) => text.Length <= most ? text : text[..most] + "...";

    public static void Write(Utf8JsonWriter json, IMessage message, AuditLevel level, AuditLineLimits limits)
    {
        var access = AccessOf(message);
        if (!access.Keys.IsEmpty)
            Write(json, access.Keys, limits);
        if (access.Leases is [var lease, ..])
            json.WriteString("lease", lease.Lease.Value.ToString("x"));
        WriteNames(json, message, limits);
        if (RevisionOf(message) is not 0 and var revision)
            json.WriteNumber("revision", revision);
        if (message is RestoreRequest { DryRun: true } or RevertRequest { DryRun: true })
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

    /// <summary>In the words of permissions.</summary>
    static RequiredAccess AccessOf(IMessage message) =>
        message switch
        {
            RangeRequest range => RequiredAccess.Of(range),
            PutRequest put => RequiredAccess.Of(put),
            DeleteRangeRequest delete => RequiredAccess.Of(delete),
            TxnRequest txn => RequiredAccess.Of(txn),
            WatchCreateRequest watch => RequiredAccess.Read(watch.Key, watch.RangeEnd),
            LeaseGrantRequest lease => RequiredAccess.WriteLease(new(lease.ID)),
            LeaseRevokeRequest lease => RequiredAccess.WriteLease(new(lease.ID)),
            LeaseKeepAliveRequest lease => RequiredAccess.WriteLease(new(lease.ID)),
            LeaseTimeToLiveRequest lease => RequiredAccess.ReadLeases([new(lease.ID)]),
            LockRequest request => Written(request.Name),
            UnlockRequest request => Written(request.Key),
            CampaignRequest request => Written(request.Name),
            ProclaimRequest request => Written(request.Leader?.Key),
            ResignRequest request => Written(request.Leader?.Key),
            ChangesRequest request => RequiredAccess.Read(request.Key, request.RangeEnd),
            DifferenceRequest request => RequiredAccess.Read(request.Key, request.RangeEnd),
            ContentRequest request => RequiredAccess.Read(request.Key, request.RangeEnd),
            RestoreRequest request => RequiredAccess.Restore(request.Key, request.RangeEnd),
            LeaderRequest request => RequiredAccess.Read(request.Name, ByteString.Empty),
            _ => RequiredAccess.Open,
        };

    /// <summary>Of requests that name no key: the revision says what they change.</summary>
    static long RevisionOf(IMessage message) =>
        message switch
        {
            RevertRequest revert => revert.Revision,
            CompactionRequest compaction => compaction.Revision,
            _ => 0,
        };

    static RequiredAccess Written(ByteString? key) =>
        new(AccessKind.Keys) { Keys = [new(Writes: true, key ?? ByteString.Empty, ByteString.Empty)] };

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

    /// <summary>Whose login, user or role it is about.</summary>
    static void WriteNames(Utf8JsonWriter json, IMessage message, AuditLineLimits limits)
    {
        if (
            message.Descriptor.File != RpcReflection.Descriptor
            || !message.Descriptor.Name.StartsWith("Auth", StringComparison.Ordinal)
        )
            return;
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
