using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Store.Api.Tokens;

/// <summary>What etcd's signed tokens say.</summary>
/// <param name="Revision">The auth revision of the login.</param>
/// <param name="Expires">Null for tokens of others that never do.</param>
readonly record struct TokenClaims(string User, ulong Revision, DateTimeOffset? Expires)
{
    /// <summary>The cluster's (<see cref="State.ClusterView.Incarnation"/>), which etcd does not know. A restore takes
    /// the auth revision back: a token from before could else outlive a password that is changed afterwards.</summary>
    public ulong? Incarnation { get; init; }

    public bool IsValidAt(DateTimeOffset now) => Expires is not { } end || now < end;
}

/// <summary>Writes and reads etcd's JSON Web Tokens (RFC 7519).</summary>
static class JwtCodec
{
    /// <summary>The end of the year 9999.</summary>
    const double SecondsMax = 253_402_300_799;

    /// <summary>Larger integers are not exact as JSON numbers.</summary>
    const double RevisionMax = 1L << 53;

    static readonly JsonWebTokenHandler Handler = new() { SetDefaultTimesOnTokenCreation = false };

    public static string Write(TokenClaims claims, TokenKey key)
    {
        var payload = new JwtPayload(
            claims.User,
            claims.Revision,
            claims.Expires?.ToUnixTimeSeconds(),
            Nbf: null,
            claims.Incarnation
        );
        return Handler.CreateToken(
            JsonSerializer.Serialize(payload, JwtJson.Default.JwtPayload),
            new SigningCredentials(key, key.Method)
        );
    }

    /// <summary>Returns null unless the key has signed the token with the configured method, and "nbf" has passed. The
    /// caller checks the expiry, because it caches the claims.</summary>
    public static TokenClaims? Read(string token, TokenKey key, DateTimeOffset now)
    {
        if (
            Verify(token, key)
                is not {
                    Username: { } user,
                    Revision: >= 0 and <= RevisionMax and var revision,
                    Exp: null or (>= 0 and <= SecondsMax),
                    Nbf: null or (>= 0 and <= SecondsMax),
                } payload
            || now < DateOf(payload.Nbf)
        )
            return null;
        return new(user, (ulong)revision, DateOf(payload.Exp)) { Incarnation = payload.Incarnation };
    }

    [SuppressMessage("Security", "CA5404", Justification = "etcd's tokens have no issuer or audience.")]
    static JwtPayload? Verify(string token, TokenKey key)
    {
        var parameters = new TokenValidationParameters
        {
            IssuerSigningKey = key,
            ValidAlgorithms = [key.Method],
            ValidateIssuer = false,
            ValidateAudience = false,
            ValidateLifetime = false,
        };
        // Completes synchronously, since no keys are fetched.
        var result = Handler.ValidateTokenAsync(token, parameters).GetAwaiter().GetResult();
        if (result is not { IsValid: true, SecurityToken: JsonWebToken verified })
            return null;
        try
        {
            // The library's own claims would turn a user name that looks like a date into a DateTime.
            var claims = JsonElement.Parse(Base64UrlEncoder.DecodeBytes(verified.EncodedPayload));
            return IsNull("exp") || IsNull("nbf") || IsNull("incarnation")
                ? null
                : claims.Deserialize(JwtJson.Default.JwtPayload);

            // A null restriction is malformed, and must not count as an absent one.
            bool IsNull(string name) =>
                claims.ValueKind == JsonValueKind.Object
                && claims.TryGetProperty(name, out var claim)
                && claim.ValueKind == JsonValueKind.Null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    static DateTimeOffset? DateOf(double? seconds) =>
        seconds is { } value ? DateTimeOffset.UnixEpoch.AddSeconds(value) : null;
}

/// <param name="Incarnation">Written as a string, because a JSON number cannot hold 64 bits.</param>
sealed record JwtPayload(
    string? Username,
    double? Revision,
    double? Exp,
    double? Nbf,
    [property: JsonNumberHandling(JsonNumberHandling.WriteAsString | JsonNumberHandling.AllowReadingFromString)]
        ulong? Incarnation
);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(JwtPayload))]
sealed partial class JwtJson : JsonSerializerContext;
