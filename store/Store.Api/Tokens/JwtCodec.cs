using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Store.Api.Tokens;

/// <summary>The claims in an etcd JSON Web Token.</summary>
/// <param name="Revision">The auth revision at which the token was issued.</param>
/// <param name="Expires">The expiration time, or <c>null</c> for a third-party token that never expires.</param>
readonly record struct TokenClaims(string User, ulong Revision, DateTimeOffset? Expires)
{
    /// <summary>
    /// The cluster's <see cref="ClusterView.Incarnation"/>. etcd does not use this claim. A restore rolls back
    /// the auth revision, so without this claim, a token issued before the restore could remain valid after a later
    /// password change.
    /// </summary>
    public ulong? Incarnation { get; init; }

    public bool IsValidAt(DateTimeOffset now) => Expires is not { } end || now < end;
}

/// <summary>Writes and reads etcd's JSON Web Tokens (RFC 7519).</summary>
static class JwtCodec
{
    /// <summary>The Unix time of the end of the year 9999, in seconds.</summary>
    const double MaxUnixSeconds = 253_402_300_799;

    /// <summary>The upper bound of the integers that a JSON number represents exactly.</summary>
    const double MaxRevision = 1L << 53;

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

    /// <summary>
    /// Returns the claims of a token. Returns <c>null</c> if the token was not signed with the configured key and
    /// method, or if its <c>nbf</c> time has not been reached. The caller must check the expiration time, because the
    /// caller caches the claims.
    /// </summary>
    public static TokenClaims? Read(string token, TokenKey key, DateTimeOffset now)
    {
        if (
            Verify(token, key)
                is not {
                    Username: { } user,
                    Revision: >= 0 and <= MaxRevision and var revision,
                    Exp: null or (>= 0 and <= MaxUnixSeconds),
                    Nbf: null or (>= 0 and <= MaxUnixSeconds),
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
        // The task completes synchronously because no keys are fetched.
        var result = Handler.ValidateTokenAsync(token, parameters).GetAwaiter().GetResult();
        if (result is not { IsValid: true, SecurityToken: JsonWebToken verified })
            return null;
        try
        {
            // Parse the payload directly, because the library would convert a user name that looks like a date to a
            // DateTime.
            var claims = JsonElement.Parse(Base64UrlEncoder.DecodeBytes(verified.EncodedPayload));
            return IsNull("exp") || IsNull("nbf") || IsNull("incarnation")
                ? null
                : claims.Deserialize(JwtJson.Default.JwtPayload);

            // A claim that restricts the token's validity is malformed if its value is null. Such a claim must not be
            // treated as absent.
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

/// <summary>The JSON payload of a token.</summary>
/// <param name="Incarnation">
/// The cluster incarnation. It is written as a string, because a JSON number cannot represent every 64-bit integer.
/// </param>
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
