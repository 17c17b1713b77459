using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Store.Backup.Targets;

/// <summary>
/// Exchanges Google credentials for access tokens. Google's own library requires reflection, which Native AOT does not
/// support.
/// </summary>
/// <param name="metadata">The client for the metadata server.</param>
sealed class GoogleTokenClient(HttpClient http, HttpClient metadata, TimeProvider time)
{
    const string StorageScope = "https://www.googleapis.com/auth/devstorage.read_write";

    /// <summary>The scope that a federated token needs to impersonate a service account.</summary>
    const string PlatformScope = "https://www.googleapis.com/auth/cloud-platform";

    const int MaxResponseBytes = 64 << 10;
    static readonly TimeSpan RequestedLifetime = TimeSpan.FromHours(1);

    public async Task<(string Token, TimeSpan Lifetime)> RequestAsync(
        GoogleCredentials credentials,
        CancellationToken timeout
    )
    {
        using var request = credentials switch
        {
            GoogleCredentials.MetadataServer server => new HttpRequestMessage(
                HttpMethod.Get,
                $"http://{server.Host}/computeMetadata/v1/instance/service-accounts/default/token"
            )
            {
                Headers = { { "Metadata-Flavor", "Google" } },
            },
            GoogleCredentials.ServiceAccountKey key => Post(
                key.TokenUrl,
                ("grant_type", "urn:ietf:params:oauth:grant-type:jwt-bearer"),
                ("assertion", AssertionOf(key))
            ),
            GoogleCredentials.ExternalAccount account => Post(
                account.TokenUrl,
                ("grant_type", "urn:ietf:params:oauth:grant-type:token-exchange"),
                ("audience", account.Audience),
                ("scope", account.ImpersonationUrl is null ? StorageScope : PlatformScope),
                ("requested_token_type", "urn:ietf:params:oauth:token-type:access_token"),
                ("subject_token_type", account.TokenType),
                ("subject_token", await ReadSubjectTokenAsync(account, timeout))
            ),
            GoogleCredentials.User user => Post(
                GoogleCredentials.GoogleTokenUrl,
                ("grant_type", "refresh_token"),
                ("client_id", user.ClientId),
                ("client_secret", user.ClientSecret),
                ("refresh_token", user.RefreshToken)
            ),
        };
        var response = await SendAsync(
            credentials is GoogleCredentials.MetadataServer ? metadata : http,
            request,
            timeout
        );
        var token = TextOf(response, "access_token");
        return credentials is GoogleCredentials.ExternalAccount { ImpersonationUrl: { } url }
            ? (await ImpersonateAsync(url, token, timeout), RequestedLifetime)
            : (token, TimeSpan.FromSeconds(response.GetProperty("expires_in").GetInt32()));
    }

    async Task<string> ImpersonateAsync(Uri url, string federatedToken, CancellationToken timeout)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, url)
        {
            Headers = { Authorization = new("Bearer", federatedToken) },
            Content = new StringContent(
                $$"""{"scope":["{{StorageScope}}"],"lifetime":"{{RequestedLifetime.TotalSeconds}}s"}""",
                Encoding.UTF8,
                "application/json"
            ),
        };
        return TextOf(await SendAsync(http, request, timeout), "accessToken");
    }

    static async Task<JsonElement> SendAsync(HttpClient client, HttpRequestMessage request, CancellationToken timeout)
    {
        using var response = await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, timeout);
        if (!response.IsSuccessStatusCode)
        {
            var status = (int)response.StatusCode;
            var isBusy = RequestFailure.IsBusyStatus(status);
            var message =
                $"cannot get an access token from {request.RequestUri?.Host}: "
                + RequestRetrier.DescribeStatus(status, code: null);
            throw new GcsException(
                new(isBusy ? BackupFailure.Unreachable : BackupFailure.Denied, message) { IsBusy = isBusy }
            );
        }
        await response.Content.LoadIntoBufferAsync(MaxResponseBytes, timeout);
        return JsonElement.Parse(await response.Content.ReadAsByteArrayAsync(timeout));
    }

    /// <summary>Creates the JSON Web Token of RFC 7523.</summary>
    string AssertionOf(GoogleCredentials.ServiceAccountKey key)
    {
        var now = time.GetUtcNow();
        var header = new JsonObject { ["alg"] = "RS256", ["typ"] = "JWT" };
        if (key.KeyId is not null)
            header["kid"] = key.KeyId;
        var claims = new JsonObject
        {
            ["iss"] = key.Email,
            ["scope"] = StorageScope,
            ["aud"] = key.TokenUrl.AbsoluteUri,
            ["iat"] = now.ToUnixTimeSeconds(),
            ["exp"] = (now + RequestedLifetime).ToUnixTimeSeconds(),
        };
        var content = $"{Encode(header)}.{Encode(claims)}";
        try
        {
            using var rsa = RSA.Create();
            rsa.ImportFromPem(key.PrivateKey);
            var signature = rsa.SignData(
                Encoding.ASCII.GetBytes(content),
                HashAlgorithmName.SHA256,
                RSASignaturePadding.Pkcs1
            );
            return $"{content}.{Base64Url.EncodeToString(signature)}";
        }
        catch (Exception e) when (e is ArgumentException or CryptographicException)
        {
            throw new GcsException(
                new(BackupFailure.Misconfigured, "private_key is not an RSA private key in PEM format")
            );
        }

        static string Encode(JsonObject part) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(part.ToJsonString()));
    }

    /// <summary>Reads the token for every refresh, because the kubelet rotates it periodically.</summary>
    static async Task<string> ReadSubjectTokenAsync(
        GoogleCredentials.ExternalAccount account,
        CancellationToken timeout
    )
    {
        try
        {
            var text = await File.ReadAllTextAsync(account.TokenFile, timeout);
            return account.TokenField is { } field ? TextOf(JsonElement.Parse(text), field) : text.Trim();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
        {
            throw new GcsException(
                new(
                    BackupFailure.Misconfigured,
                    $"{account.TokenFile}: cannot read the token specified by credential_source: "
                        + (e is JsonException ? "the file does not have the specified format" : e.Message)
                )
            );
        }
    }

    static string TextOf(JsonElement parent, string field) =>
        parent.ValueKind == JsonValueKind.Object
        && parent.TryGetProperty(field, out var value)
        && value.ValueKind == JsonValueKind.String
            ? value.ToString()
            : throw new JsonException($"{field} is missing");

    static HttpRequestMessage Post(Uri url, params IEnumerable<(string Name, string Value)> form) =>
        new(HttpMethod.Post, url)
        {
            Content = new FormUrlEncodedContent(form.Select(field => KeyValuePair.Create(field.Name, field.Value))),
        };
}
