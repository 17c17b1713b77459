using Azure;
using Azure.Core.Pipeline;
using Azure.Storage;
using Azure.Storage.Blobs;

namespace Store.Agent.Targets;

/// <summary>
/// Provides a container client with the current credentials. It rereads them for every request, so rotation needs no
/// restart.
/// </summary>
sealed class AzureClientCache(LocationOptions.Azure options, HttpClient http)
{
    readonly Lock gate = new();
    (Credentials Of, BlobContainerClient Client)? last;

    /// <exception cref="BackupException">The credentials do not suffice.</exception>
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
        // A version that emulators and Azure's other clouds know, too. Requests are repeated by RequestRetrier, where
        // the body of an answer is part of it.
        var client = new BlobClientOptions(BlobClientOptions.ServiceVersion.V2023_11_03)
        {
            Retry = { MaxRetries = 0, NetworkTimeout = options.RequestMax },
            Transport = new HttpClientTransport(http),
        };
        try
        {
            return credentials switch
            {
                { ConnectionString: not null } when options is { Endpoint: not null } or { Account: not null } =>
                    throw Wrong(
                        "a connection string names its account and its endpoint; leave --azure-account and"
                            + " --azure-endpoint out"
                    ),
                { ConnectionString: { } text } => new(text, options.Container, client),
                { AccountKey: not null, AccountName: { } account }
                    when options is { CredentialsFolder: not null, Endpoint: { } endpoint }
                        && !MaySign(endpoint, account) => throw Wrong(
                    "Azure takes a request that is signed with an account key from whoever passes it on, and"
                        + $" {endpoint.Scheme}://{endpoint.Host} is not Azure's own; give"
                        + $" {Where("connection-string")} with both:"
                        + " AccountName=NAME;AccountKey=KEY;BlobEndpoint=URL"
                ),
                { AccountKey: { } key, AccountName: { } account } => new(
                    UriOf(account),
                    new StorageSharedKeyCredential(account, key),
                    client
                ),
                { AccountKey: not null } => throw Wrong(
                    "an account key needs the account's name; give --azure-account"
                ),
                { SasToken: not null }
                    when options is { CredentialsFolder: not null, Endpoint: { } endpoint } && !IsAzures(endpoint) =>
                    throw Wrong(
                        $"a shared access signature is a password for whoever gets it, and {endpoint.Host} is"
                            + $" not Azure's; give {Where("connection-string")} with both:"
                            + " BlobEndpoint=URL;SharedAccessSignature=TOKEN"
                    ),
                { SasToken: { } token } when credentials.AccountName is not null || options.Endpoint is not null => new(
                    UriOf(credentials.AccountName),
                    new AzureSasCredential(token),
                    client
                ),
                { SasToken: not null } => throw Wrong(
                    "a shared access signature needs the account's name; give --azure-account"
                ),
                _ => throw Wrong(
                    $"there are no credentials; give {Where("connection-string")}, {Where("account-key")} or"
                        + $" {Where("sas-token")}"
                        + (
                            options.CredentialsFolder is null
                                ? ", or a folder with such files as --azure-credentials-dir"
                                : ""
                        )
                ),
            };
        }
        catch (Exception e) when (e is FormatException or ArgumentException)
        {
            throw Wrong($"the credentials cannot be used: {e.Message}", e);
        }
    }

    /// <summary>Who names the endpoint may be somebody else than who has the credentials: in Kubernetes, whoever may
    /// write a StoreCluster but read no Secret.</summary>
    internal static bool IsAzures(Uri endpoint) =>
        endpoint.Scheme == Uri.UriSchemeHttps
        && Clouds.Any(cloud => endpoint.Host.EndsWith(cloud, StringComparison.OrdinalIgnoreCase));

    /// <summary>Whether nobody can use at Azure what is signed for this endpoint. Emulators have the account in the
    /// path, and Azure would take that for a container.</summary>
    internal static bool MaySign(Uri endpoint, string account) =>
        IsAzures(endpoint) || (endpoint.AbsolutePath.Split('/') is [_, var first, ..] && first == account);

    static readonly string[] Clouds =
    [
        ".blob.core.windows.net",
        ".blob.core.chinacloudapi.cn",
        ".blob.core.usgovcloudapi.net",
        ".blob.storage.azure.net",
    ];

    Uri UriOf(string? account)
    {
        var service = options.Endpoint?.ToString().TrimEnd('/') ?? $"https://{account}.blob.core.windows.net";
        return new($"{service}/{options.Container}");
    }

    /// <summary>Null when it is not there.</summary>
    string? Read(string name)
    {
        if (options.CredentialsFolder is null)
            return Environment.GetEnvironmentVariable(VariableOf(name)) is { Length: > 0 } value ? value : null;
        var path = Path.Combine(options.CredentialsFolder, name);
        try
        {
            return File.Exists(path) ? File.ReadAllText(path).Trim() : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Wrong($"{path}: credentials cannot be read: {e.Message}", e);
        }
    }

    /// <summary>As Azure's command line calls them.</summary>
    static string VariableOf(string name) =>
        name switch
        {
            "connection-string" => "AZURE_STORAGE_CONNECTION_STRING",
            "account-name" => "AZURE_STORAGE_ACCOUNT",
            "account-key" => "AZURE_STORAGE_KEY",
            "sas-token" => "AZURE_STORAGE_SAS_TOKEN",
            _ => throw new System.Diagnostics.UnreachableException(),
        };

    string Where(string name) =>
        options.CredentialsFolder is { } folder ? Path.Combine(folder, name) : VariableOf(name);

    static BackupException Wrong(string message, Exception? inner = null) =>
        new(BackupFailure.Misconfigured, message, inner);

    sealed record Credentials(string? ConnectionString, string? AccountName, string? AccountKey, string? SasToken);
}
