using System.Buffers;
using System.Buffers.Text;
using System.Text;
using System.Text.Json;

namespace Store.Server;

/// <summary>What etcd's signed tokens say.</summary>
/// <param name="Revision">The auth revision of the login.</param>
/// <param name="Expires">Null for tokens of others that never do.</param>
readonly record struct TokenClaims(string User, ulong Revision, DateTimeOffset? Expires)
{
    /// <summary>The cluster's (<see cref="State.ClusterView.Incarnation"/>), which etcd does not know. A restore takes
    /// the auth revision back: a token from before could else outlive a password that is changed afterwards.</summary>
    public ulong? Incarnation { get; init; }

    public bool HoldAt(DateTimeOffset now) => Expires is not { } end || now < end;
}

/// <summary>A JSON Web Token (RFC 7519) in its compact form: head, claims and signature in base64, with dots
/// between.</summary>
static class JsonWebToken
{
    const string IncarnationName = "incarnation";

    /// <summary>Seconds that stand for a date.</summary>
    const double SecondsMax = 253_402_300_799;

    /// <summary>Up to here a JSON number tells every whole number apart.</summary>
    const double RevisionMax = 1L << 53;

    public static string Write(TokenClaims claims, TokenKey key)
    {
        var head = Json(json =>
        {
            json.WriteString("alg", key.Method);
            json.WriteString("typ", "JWT");
        });
        var body = Json(json =>
        {
            if (claims.Expires is { } expires)
                json.WriteNumber("exp", expires.ToUnixTimeSeconds());
            if (claims.Incarnation is { } incarnation)
                json.WriteString(IncarnationName, incarnation.ToString());
            json.WriteNumber("revision", claims.Revision);
            json.WriteString("username", claims.User);
        });
        var text = $"{head}.{body}";
        return $"{text}.{Base64Url.EncodeToString(key.Sign(Encoding.ASCII.GetBytes(text)))}";
    }

    static string Json(Action<Utf8JsonWriter> writeFields)
    {
        var text = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(text))
        {
            json.WriteStartObject();
            writeFields(json);
            json.WriteEndObject();
        }
        return Base64Url.EncodeToString(text.WrittenSpan);
    }

    /// <summary>
    /// Null for what this key has not signed with its own method, which a token does not get to choose, and for what is
    /// no token. Whether it still holds, or holds already, is the caller's to ask.
    /// </summary>
    public static TokenClaims? Read(string token, TokenKey key, DateTimeOffset now)
    {
        if (
            token.Split('.') is not [var head, var body, var signature]
            || Decode(head) is not { } headJson
            || Decode(body) is not { } bodyJson
            || Decode(signature) is not { } signed
        )
            return null;
        if (!JsonText.IsValid(headJson) || !JsonText.IsValid(bodyJson))
            return null;
        if (MethodIn(headJson) != key.Method || !key.Verify(Encoding.ASCII.GetBytes($"{head}.{body}"), signed))
            return null;
        using var json = JsonDocument.Parse(bodyJson);
        return json.RootElement.ValueKind == JsonValueKind.Object ? ClaimsIn(json.RootElement, now) : null;
    }

    static TokenClaims? ClaimsIn(JsonElement claims, DateTimeOffset now)
    {
        if (!claims.TryGetProperty("username", out var user) || user.ValueKind != JsonValueKind.String)
            return null;
        if (NumberIn(claims, "revision") is not (>= 0 and <= RevisionMax and var revision))
            return null;
        if (!TryGetDate(claims, "exp", out var expires) || !TryGetDate(claims, "nbf", out var begins) || now < begins)
            return null;
        if (!TryGetIncarnation(claims, out var incarnation))
            return null;
        return new(user.GetString()!, (ulong)revision, expires) { Incarnation = incarnation };
    }

    /// <summary>False when it is there but no number.</summary>
    static bool TryGetIncarnation(JsonElement claims, out ulong? incarnation)
    {
        incarnation = null;
        if (!claims.TryGetProperty(IncarnationName, out var text))
            return true;
        // As text: a JSON number would not hold all of it.
        if (text.ValueKind != JsonValueKind.String || !ulong.TryParse(text.GetString(), out var number))
            return false;
        incarnation = number;
        return true;
    }

    /// <summary>False when it is there but no date.</summary>
    static bool TryGetDate(JsonElement claims, string name, out DateTimeOffset? date)
    {
        date = null;
        if (!claims.TryGetProperty(name, out _))
            return true;
        if (NumberIn(claims, name) is not (>= 0 and <= SecondsMax and var seconds))
            return false;
        date = DateTimeOffset.UnixEpoch.AddSeconds(seconds);
        return true;
    }

    static double? NumberIn(JsonElement claims, string name) =>
        claims.TryGetProperty(name, out var value)
        && value.ValueKind == JsonValueKind.Number
        && value.TryGetDouble(out var number)
            ? number
            : null;

    static string? MethodIn(byte[] head)
    {
        using var json = JsonDocument.Parse(head);
        return
            json.RootElement.ValueKind == JsonValueKind.Object
            && json.RootElement.TryGetProperty("alg", out var method)
            && method.ValueKind == JsonValueKind.String
            ? method.GetString()
            : null;
    }

    static byte[]? Decode(string text) => Base64Url.IsValid(text) ? Base64Url.DecodeFromChars(text) : null;
}
