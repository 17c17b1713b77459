using System.CommandLine;
using Store.Agent;
using Store.Agent.Targets;
using Store.Protocol;
using static Store.Commands.CommandOptions;

namespace Store.Commands;

/// <summary>The options for reaching a backup location in S3 or Azure Blob Storage.</summary>
static class ObjectStoreOptions
{
    static readonly Option<string> S3Endpoint = Value("--s3-endpoint", "URL", "S3-compatible server; AWS by default."),
        S3Region = Value("--s3-region", "NAME", "Region of the bucket."),
        S3Credentials = Value(
            "--s3-credentials-dir",
            "DIR",
            "Contains access-key-id, secret-access-key and optionally session-token. By default, AWS's standard"
                + " credential sources are used."
        ),
        S3CaFile = Value("--s3-cacert", "FILE", "CA certificates that verify the server; the system's by default."),
        S3Encryption = Value("--s3-encryption", "AES256|aws:kms", "Request server-side encryption."),
        S3EncryptionKey = Value("--s3-encryption-key-id", "ID", "The key for aws:kms."),
        AzureAccount = Value("--azure-account", "NAME", "Storage account, unless the credentials name it."),
        AzureEndpoint = Value(
            "--azure-endpoint",
            "URL",
            "Blob service; `https://NAME.blob.core.windows.net` by default."
        ),
        AzureCredentials = Value(
            "--azure-credentials-dir",
            "DIR",
            "Contains connection-string, account-key or sas-token, and optionally account-name. By default,"
                + " AZURE_STORAGE_CONNECTION_STRING, _KEY, _SAS_TOKEN and _ACCOUNT are used."
        );

    static readonly Option<bool> S3PathStyle = Switch(
        "--s3-path-style",
        "Put the bucket in the path, as most S3-compatible servers require."
    );

    static readonly Option[] OfS3 =
        [S3Endpoint, S3Region, S3PathStyle, S3Credentials, S3CaFile, S3Encryption, S3EncryptionKey],
        OfAzure = [AzureAccount, AzureEndpoint, AzureCredentials];

    public static readonly IReadOnlyList<Option> All = [.. OfS3, .. OfAzure];

    /// <param name="source">Names the location in errors.</param>
    public static LocationOptions Read(ParseResult parsed, string source, string text)
    {
        var location = Parse(source, text);
        Reject(location is LocationOptions.S3 ? [] : OfS3, "s3://BUCKET/PREFIX");
        Reject(location is LocationOptions.Azure ? [] : OfAzure, "azblob://CONTAINER/PREFIX");
        return location switch
        {
            LocationOptions.S3 bucket => bucket with
            {
                Endpoint = parsed.GetUrl(S3Endpoint),
                Region = parsed.GetValue(S3Region),
                PathStyle = parsed.GetValue(S3PathStyle),
                CredentialsFolder = parsed.GetValue(S3Credentials),
                CaFile = parsed.GetValue(S3CaFile),
                Encryption = EncryptionOf(parsed),
            },
            LocationOptions.Azure container => container with
            {
                Account = parsed.GetValue(AzureAccount),
                Endpoint = parsed.GetUrl(AzureEndpoint),
                CredentialsFolder = parsed.GetValue(AzureCredentials),
            },
            var other => other,
        };

        void Reject(Option[] options, string form)
        {
            if (options.FirstOrDefault(parsed.IsGiven) is { } stray)
                throw new ConfigurationException($"{stray.Name} goes with a location {form}, and {source} is {text}");
        }
    }

    static LocationOptions.S3Encryption? EncryptionOf(ParseResult parsed)
    {
        var (method, key) = (parsed.GetValue(S3Encryption), parsed.GetValue(S3EncryptionKey));
        if (method is not (null or "AES256" or "aws:kms"))
            throw new ConfigurationException($"--s3-encryption must be AES256 or aws:kms, not '{method}'");
        if (key is not null && method != "aws:kms")
            throw new ConfigurationException("--s3-encryption-key-id goes with --s3-encryption=aws:kms");
        return method is null ? null : new(method, key);
    }

    static LocationOptions Parse(string source, string text)
    {
        try
        {
            return LocationOptions.Parse(text);
        }
        catch (BackupException e)
        {
            throw new ConfigurationException($"{source}: {e.Message}");
        }
    }
}
