using System.Text.Json;
using System.Text.Json.Serialization;

namespace Store.Backup.Targets;

/// <summary>
/// A validated source of Google access tokens. Credential files can name programs to run, and URLs to read secrets from
/// and send them to. Only the forms below are accepted, and they send secrets only to Google.
/// </summary>
closed record GoogleCredentials
{
    internal static readonly Uri GoogleTokenUrl = new("https://oauth2.googleapis.com/token");

    /// <summary>The identity of the virtual machine or, in GKE, of the pod's ServiceAccount.</summary>
    public sealed record MetadataServer(string Host) : GoogleCredentials;

    /// <summary>A key that signs assertions. They are valid only for the URL that they are sent to.</summary>
    public sealed record ServiceAccountKey(string Email, string? KeyId, string PrivateKey, Uri TokenUrl)
        : GoogleCredentials;

    /// <summary>Workload Identity Federation with a token file, such as a projected ServiceAccount token.</summary>
    /// <param name="TokenField">The JSON field that contains the token, or <c>null</c> if the file is text.</param>
    /// <param name="ImpersonationUrl">
    /// The URL that issues tokens of a service account, or <c>null</c> to use the federated identity itself.
    /// </param>
    public sealed record ExternalAccount(
        string Audience,
        string TokenType,
        string TokenFile,
        string? TokenField,
        Uri TokenUrl,
        Uri? ImpersonationUrl
    ) : GoogleCredentials;

    /// <summary>The result of <c>gcloud auth application-default login</c>.</summary>
    public sealed record User(string ClientId, string ClientSecret, string RefreshToken) : GoogleCredentials;

    /// <summary>
    /// Returns whether an endpoint may receive the tokens. Google's tokens go only to Cloud Storage, because the user
    /// who sets the endpoint may not be allowed to see them. The tokens of an emulator go only back to its host.
    /// </summary>
    public bool MayBeSentTo(Uri endpoint) =>
        this is ServiceAccountKey { TokenUrl: var issuer } && issuer != GoogleTokenUrl
            ? issuer.Host == endpoint.Host && (endpoint.Scheme == Uri.UriSchemeHttps || endpoint.IsLoopback)
            : IsGoogleService(endpoint, "storage");

    /// <summary>Reads the credentials in a directory, or else finds the Application Default Credentials.</summary>
    /// <exception cref="BackupException">The file is unreadable or invalid.</exception>
    public static GoogleCredentials Find(string? directory, Func<string, string?> variable)
    {
        if (directory is not null)
            return Read(Path.Combine(directory, "credentials.json"));
        if (variable("GOOGLE_APPLICATION_CREDENTIALS") is { Length: > 0 } path)
            return Read(path);
        if (variable("HOME") is { Length: > 0 } home)
        {
            var login = Path.Combine(home, ".config/gcloud/application_default_credentials.json");
            if (File.Exists(login))
                return Read(login);
        }
        return new MetadataServer(
            variable("GCE_METADATA_HOST") is { Length: > 0 } host ? host : "metadata.google.internal"
        );
    }

    static GoogleCredentials Read(string path)
    {
        try
        {
            return Parse(File.ReadAllText(path));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException)
        {
            throw new BackupException(BackupFailure.Misconfigured, $"{path}: cannot read credentials: {e.Message}", e);
        }
    }

    /// <exception cref="FormatException">The text is invalid. The message contains no part of it.</exception>
    internal static GoogleCredentials Parse(string text)
    {
        var file = Deserialize(text);
        if (file.UniverseDomain is not (null or "googleapis.com"))
            throw new FormatException("universe_domain must be googleapis.com");
        return file.Type switch
        {
            "service_account" => new ServiceAccountKey(
                Required(file.ClientEmail, "client_email"),
                file.PrivateKeyId,
                Required(file.PrivateKey, "private_key"),
                TokenUrlOf(file.TokenUri)
            ),
            "external_account" => ExternalAccountOf(file),
            "authorized_user" => new User(
                Required(file.ClientId, "client_id"),
                Required(file.ClientSecret, "client_secret"),
                Required(file.RefreshToken, "refresh_token")
            ),
            _ => throw new FormatException("type must be service_account, external_account or authorized_user"),
        };
    }

    static GoogleCredentialFile Deserialize(string text)
    {
        try
        {
            return JsonSerializer.Deserialize(text, GoogleCredentialJson.Default.GoogleCredentialFile)
                ?? throw new JsonException();
        }
        catch (JsonException)
        {
            throw new FormatException("the file is not a Google credential file in JSON format");
        }
    }

    static ExternalAccount ExternalAccountOf(GoogleCredentialFile file) =>
        file.CredentialSource is { File: { Length: > 0 } tokenFile, Url: null, Executable: null } source
            ? new(
                Required(file.Audience, "audience"),
                Required(file.SubjectTokenType, "subject_token_type"),
                tokenFile,
                source.Format is { Type: "json" } format
                    ? Required(format.SubjectTokenFieldName, "subject_token_field_name")
                    : null,
                ServiceUrl(file.TokenUrl, "token_url", "sts"),
                file.ServiceAccountImpersonationUrl is { } url
                    ? ServiceUrl(url, "service_account_impersonation_url", "iamcredentials")
                    : null
            )
            : throw new FormatException("credential_source must be a file; programs and URLs are not supported");

    /// <summary>Old keys name a former address of Google's token service.</summary>
    static Uri TokenUrlOf(string? text)
    {
        if (text is null)
            return GoogleTokenUrl;
        if (!Uri.TryCreate(text, UriKind.Absolute, out var url) || url.Scheme is not ("http" or "https"))
            throw new FormatException("token_uri must be an HTTP(S) URL");
        return url.Host is "accounts.google.com" or "www.googleapis.com" or "oauth2.googleapis.com"
            ? GoogleTokenUrl
            : url;
    }

    static Uri ServiceUrl(string? text, string field, string service) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url) && IsGoogleService(url, service)
            ? url
            : throw new FormatException($"{field} must start with https://{service}.googleapis.com/");

    /// <summary>Accepts a service's global, regional and Private Service Connect endpoints.</summary>
    static bool IsGoogleService(Uri url, string service) =>
        url.Scheme == Uri.UriSchemeHttps
        && url.Host.Split('.') switch
        {
            [var name, "googleapis", "com"] => name == service,
            [var name, _, "rep", "googleapis", "com"] => name == service,
            [var name, "p", "googleapis", "com"] => name.StartsWith($"{service}-", StringComparison.Ordinal),
            _ => false,
        };

    static string Required(string? value, string field) =>
        string.IsNullOrEmpty(value) ? throw new FormatException($"{field} is missing") : value;
}

/// <summary>The fields of all supported types of credential files.</summary>
sealed record GoogleCredentialFile(
    string? Type,
    string? UniverseDomain,
    string? ClientEmail,
    string? PrivateKeyId,
    string? PrivateKey,
    string? TokenUri,
    string? Audience,
    string? SubjectTokenType,
    string? TokenUrl,
    string? ServiceAccountImpersonationUrl,
    GoogleCredentialFile.Source? CredentialSource,
    string? ClientId,
    string? ClientSecret,
    string? RefreshToken
)
{
    public sealed record Source(string? File, string? Url, JsonElement? Executable, TokenFormat? Format);

    public sealed record TokenFormat(string? Type, string? SubjectTokenFieldName);
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(GoogleCredentialFile))]
sealed partial class GoogleCredentialJson : JsonSerializerContext;
