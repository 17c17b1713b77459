using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Web;
using Microsoft.AspNetCore.Http;

namespace Store.Backup.Tests;

/// <summary>A mock of Google's token endpoint, Security Token Service, IAM Credentials and metadata server.</summary>
sealed class GoogleIdentityService(TimeProvider time)
{
    public const string Email = "backups@project.iam.gserviceaccount.com";
    public const string Audience =
        "//iam.googleapis.com/projects/1/locations/global/workloadIdentityPools/p/providers/k";
    public const string PlatformScope = "https://www.googleapis.com/auth/cloud-platform";
    const string StorageScope = "https://www.googleapis.com/auth/devstorage.read_write";
    const int LifetimeSeconds = 3600;

    static readonly Lazy<string> ValidKey = new(CreateKey),
        UnknownKey = new(CreateKey);

    readonly Dictionary<string, (string Scope, DateTimeOffset Expiry)> tokens = new(StringComparer.Ordinal);

    /// <summary>The ServiceAccount token that the Security Token Service accepts.</summary>
    public string SubjectToken { get; set; } = "projected";

    public bool IsDown { get; set; }

    public int Issued { get; private set; }

    public static string KeyFile(string tokenUrl, bool valid = true) =>
        JsonSerializer.Serialize(
            new
            {
                type = "service_account",
                client_email = Email,
                private_key_id = "1",
                private_key = (valid ? ValidKey : UnknownKey).Value,
                token_uri = tokenUrl,
            }
        );

    public void RevokeAll() => tokens.Clear();

    public bool Accepts(HttpRequest request, string scope = StorageScope) =>
        request.Headers.Authorization.ToString().Split(' ') is ["Bearer", var token]
        && tokens.TryGetValue(token, out var grant)
        && grant.Scope == scope
        && time.GetUtcNow() < grant.Expiry;

    /// <summary>Returns <c>null</c> if the request is not for one of these services.</summary>
    public Reply? Respond(HttpRequest request, Uri addressed, byte[] body)
    {
        Func<Reply>? service = request.Path.Value switch
        {
            "/token" => () => Grant(body, addressed),
            "/v1/token" => () => Exchange(body),
            $"/v1/projects/-/serviceAccounts/{Email}:generateAccessToken" => () => Impersonate(request, body),
            "/computeMetadata/v1/instance/service-accounts/default/token" => () =>
                request.Headers["Metadata-Flavor"] == "Google" ? Token(StorageScope) : new(403, []),
            _ => null,
        };
        return service is not null && IsDown ? new(503, []) : service?.Invoke();
    }

    Reply Grant(byte[] body, Uri addressed)
    {
        var form = HttpUtility.ParseQueryString(Encoding.UTF8.GetString(body));
        if (form["grant_type"] == "refresh_token")
            return (form["client_id"], form["client_secret"], form["refresh_token"]) is ("id", "secret", "refresh")
                ? Token(StorageScope)
                : InvalidGrant;
        var parts = form["assertion"]!.Split('.');
        var claims = JsonElement.Parse(Base64Url.DecodeFromChars(parts[1]));
        using var key = RSA.Create();
        key.ImportFromPem(ValidKey.Value);
        var isValid =
            form["grant_type"] == "urn:ietf:params:oauth:grant-type:jwt-bearer"
            && JsonElement.Parse(Base64Url.DecodeFromChars(parts[0])).GetProperty("alg").ValueEquals("RS256")
            && key.VerifyData(
                Encoding.ASCII.GetBytes($"{parts[0]}.{parts[1]}"),
                Base64Url.DecodeFromChars(parts[2]),
                HashAlgorithmName.SHA256,
                RSASignaturePadding.Pkcs1
            )
            && claims.GetProperty("iss").ValueEquals(Email)
            && claims.GetProperty("aud").ValueEquals(addressed.AbsoluteUri)
            && claims.GetProperty("exp").GetInt64() - claims.GetProperty("iat").GetInt64() is > 0 and <= 3600
            && claims.GetProperty("exp").GetInt64() > time.GetUtcNow().ToUnixTimeSeconds();
        return isValid ? Token(claims.GetProperty("scope").ToString()) : InvalidGrant;
    }

    Reply Exchange(byte[] body)
    {
        var form = HttpUtility.ParseQueryString(Encoding.UTF8.GetString(body));
        var isValid =
            form["grant_type"] == "urn:ietf:params:oauth:grant-type:token-exchange"
            && form["requested_token_type"] == "urn:ietf:params:oauth:token-type:access_token"
            && form["subject_token_type"] == "urn:ietf:params:oauth:token-type:jwt"
            && form["audience"] == Audience
            && form["subject_token"] == SubjectToken;
        return isValid ? Token(form["scope"]!) : InvalidGrant;
    }

    Reply Impersonate(HttpRequest request, byte[] body) =>
        Accepts(request, PlatformScope)
            ? Reply.Json(
                200,
                new
                {
                    accessToken = Issue(JsonElement.Parse(body).GetProperty("scope")[0].ToString()),
                    expireTime = time.GetUtcNow().AddSeconds(LifetimeSeconds),
                }
            )
            : new(403, []);

    static Reply InvalidGrant => Reply.Json(400, new { error = "invalid_grant" });

    Reply Token(string scope) =>
        Reply.Json(
            200,
            new
            {
                access_token = Issue(scope),
                expires_in = LifetimeSeconds,
                token_type = "Bearer",
            }
        );

    string Issue(string scope)
    {
        var token = $"token-{++Issued}";
        tokens[token] = (scope, time.GetUtcNow().AddSeconds(LifetimeSeconds));
        return token;
    }

    static string CreateKey()
    {
        using var key = RSA.Create(2048);
        return key.ExportPkcs8PrivateKeyPem();
    }
}
