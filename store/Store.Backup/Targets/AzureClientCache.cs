using Azure;
using Azure.Core.Pipeline;
using Azure.Storage;
using Azure.Storage.Blobs;

namespace Store.Backup.Targets;

/// <summary>
/// Provides a container client with the current credentials. The credentials are reread for every request, so rotating
/// them requires no restart.
/// </summary>
/// <param name="metadata">The client for the server that issues the tokens of a managed identity.</param>
sealed class AzureClientCache(
    LocationOptions.Azure options,
    Func<string, string?> variable,
    HttpClient http,
    HttpClient metadata
)
{
    readonly Lock gate = new();
    (Credentials Of, BlobContainerClient Client)? last;

    /// <summary>The container client for the current credentials.</summary>
    /// <exception cref="BackupException">The credentials are missing or invalid.</exception>
    public BlobContainerClient Container
    {
        get
        {
            var now = new Credentials(
                Read("connection-string"),
                options.Account ?? Read("account-name"),
                Read("account-key"),
                Read("sas-token")
            );
            lock (gate)
            {
                if (last is not { } known || known.Of != now)
                    last = (now, Open(now));
                return last.Value.Client;
            }
        }
    }

    BlobContainerClient Open(Credentials credentials)
    {
        // This is the oldest service version that can start a listing at a name. SDK retries are disabled because
        // RequestRetrier retries each request together with reading its response body.
        var client = new BlobClientOptions(BlobClientOptions.ServiceVersion.V2026_02_06)
        {
            Retry = { MaxRetries = 0, NetworkTimeout = options.RequestTimeout },
            Transport = new HttpClientTransport(http),
        };
        try
        {
            return credentials switch
            {
                { ConnectionString: not null } when options is { Endpoint: not null } or { Account: not null } =>
                    throw Misconfigured(
                        "a connection string already specifies the account and the endpoint; omit"
                            + $" {AccountFlag} and {options.FlagPrefix}azure-endpoint"
                    ),
                { ConnectionString: { } text } => new(text, options.Container, client),
                { AccountKey: not null, AccountName: { } account }
                    when options is { CredentialsDirectory: not null, Endpoint: { } endpoint }
                        && !IsSafeToSign(endpoint, account) => throw Misconfigured(
                    $"{endpoint.Scheme}://{endpoint.Host} is not an Azure endpoint, and it could replay signed requests"
                        + $" against your Azure account; to use it, specify both the account key and the endpoint in"
                        + $" {SourceOf("connection-string")}: AccountName=NAME;AccountKey=KEY;BlobEndpoint=URL"
                ),
                { AccountKey: { } key, AccountName: { } account } => new(
                    UriOf(account),
                    new StorageSharedKeyCredential(account, key),
                    client
                ),
                { AccountKey: not null } => throw Misconfigured(
                    $"an account key requires the account name; specify {AccountFlag}"
                ),
                { SasToken: not null }
                    when options is { CredentialsDirectory: not null, Endpoint: { } endpoint }
                        && !IsAzureEndpoint(endpoint) => throw Misconfigured(
                    $"{endpoint.Host} is not an Azure endpoint, and it could reuse the shared access signature; to use"
                        + $" it, specify both the endpoint and the signature in {SourceOf("connection-string")}:"
                        + $" BlobEndpoint=URL;SharedAccessSignature=TOKEN"
                ),
                { SasToken: { } token } when credentials.AccountName is not null || options.Endpoint is not null => new(
                    UriOf(credentials.AccountName),
                    new AzureSasCredential(token),
                    client
                ),
                { SasToken: not null } => throw Misconfigured(
                    $"a shared access signature requires the account name; specify {AccountFlag}"
                ),
                // An empty directory is a missing Secret, not a request for the machine's identity.
                _ when options.CredentialsDirectory is not null && Read("account-name") is null => throw NoCredentials(
                    $"omit {options.FlagPrefix}azure-credentials-dir"
                ),
                _ when options.Endpoint is { } endpoint && !IsAzureEndpoint(endpoint) => throw NoCredentials(
                    $"specify an Azure endpoint instead of {endpoint.Scheme}://{endpoint.Host}"
                ),
                { AccountName: null } when options.Endpoint is null => throw NoCredentials($"specify {AccountFlag}"),
                _ => new(
                    UriOf(credentials.AccountName),
                    AzureIdentity.FromEnvironment(variable, http, metadata),
                    client
                ),
            };
        }
        catch (Exception e) when (e is FormatException or ArgumentException)
        {
            throw Misconfigured($"invalid Azure credentials: {e.Message}", e);
        }
    }

    /// <summary>
    /// Returns whether an endpoint belongs to Azure. Credentials must not leak to other endpoints, because the user who
    /// sets the endpoint may not be allowed to see them. For example, a Kubernetes user may be able to edit a
    /// StoreCluster but not to read Secrets.
    /// </summary>
    internal static bool IsAzureEndpoint(Uri endpoint) =>
        endpoint.Scheme == Uri.UriSchemeHttps
        && AzureHostSuffixes.Any(cloud => endpoint.Host.EndsWith(cloud, StringComparison.OrdinalIgnoreCase));

    /// <summary>
    /// Returns whether it is safe to sign requests for an endpoint, which requires that the endpoint cannot replay them
    /// against the Azure account. Emulator endpoints are safe because their paths start with the account name, which
    /// Azure would interpret as a container name.
    /// </summary>
    internal static bool IsSafeToSign(Uri endpoint, string account) =>
        IsAzureEndpoint(endpoint) || (endpoint.AbsolutePath.Split('/') is [_, var first, ..] && first == account);

    static readonly string[] AzureHostSuffixes =
    [
        ".blob.core.windows.net",
        ".blob.core.chinacloudapi.cn",
        ".blob.core.usgovcloudapi.net",
        ".blob.storage.azure.net",
    ];

    string AccountFlag => $"{options.FlagPrefix}azure-account";

    Uri UriOf(string? account)
    {
        // Other characters could end the host name, and so direct the credentials to any server.
        if (options.Endpoint is null && !account!.All(char.IsAsciiLetterOrDigit))
            throw Misconfigured("an Azure storage account name may contain only letters and digits");
        var service = options.Endpoint?.ToString().TrimEnd('/') ?? $"https://{account}.blob.core.windows.net";
        return new($"{service}/{options.Container}");
    }

    /// <summary>
    /// Reads a credential from its file or environment variable. Returns <c>null</c> if it is not set.
    /// </summary>
    string? Read(string name)
    {
        if (options.CredentialsDirectory is null)
            return variable(VariableOf(name)) is { Length: > 0 } value ? value : null;
        var path = Path.Combine(options.CredentialsDirectory, name);
        try
        {
            return File.Exists(path) ? File.ReadAllText(path).Trim() : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Misconfigured($"{path}: cannot read credentials: {e.Message}", e);
        }
    }

    /// <summary>Returns the environment variable that the Azure CLI uses for a credential.</summary>
    static string VariableOf(string name) =>
        name switch
        {
            "connection-string" => "AZURE_STORAGE_CONNECTION_STRING",
            "account-name" => "AZURE_STORAGE_ACCOUNT",
            "account-key" => "AZURE_STORAGE_KEY",
            "sas-token" => "AZURE_STORAGE_SAS_TOKEN",
            _ => throw new System.Diagnostics.UnreachableException(),
        };

    string SourceOf(string name) =>
        options.CredentialsDirectory is { } directory ? Path.Combine(directory, name) : VariableOf(name);

    BackupException NoCredentials(string toUseIdentity) =>
        Misconfigured(
            $"no Azure credentials found; provide {SourceOf("connection-string")}, {SourceOf("account-key")} or"
                + $" {SourceOf("sas-token")}"
                + (
                    options.CredentialsDirectory is null
                        ? $", or specify {options.FlagPrefix}azure-credentials-dir"
                        : ""
                )
                + $"; to use a workload identity or managed identity, {toUseIdentity}"
        );

    static BackupException Misconfigured(string message, Exception? inner = null) =>
        new(BackupFailure.Misconfigured, message, inner);

    sealed record Credentials(string? ConnectionString, string? AccountName, string? AccountKey, string? SasToken);
}
