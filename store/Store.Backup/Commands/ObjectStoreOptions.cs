using System.CommandLine;
using Store.Backup.Targets;
using Store.Protocol;
using static Store.Cli.Options.CommandOptions;
using static Store.Cli.Options.Vocabulary;

namespace Store.Backup.Commands;

/// <summary>Defines the options for accessing a backup target in S3 or Azure Blob Storage.</summary>
public static class ObjectStoreOptions
{
    static readonly Option<string> S3Credentials = Value(
            "--s3-credentials-dir",
            "DIR",
            "Directory that contains the files access-key-id, secret-access-key and optionally session-token. Defaults"
                + " to the standard AWS credential sources."
        ),
        S3CAFile = Value(
            "--s3-cacert",
            "FILE",
            "CA bundle used to verify the S3 server. Defaults to the system trust store."
        ),
        S3Encryption = Value("--s3-encryption", "AES256|aws:kms", "Server-side encryption method to request."),
        S3EncryptionKey = Value("--s3-encryption-key-id", "ID", "KMS key ID for --s3-encryption=aws:kms."),
        AzureAccount = Value(
            "--azure-account",
            "NAME",
            "Azure storage account name. Required unless the credentials include it."
        ),
        AzureCredentials = Value(
            "--azure-credentials-dir",
            "DIR",
            "Directory that contains a file named connection-string, account-key or sas-token, and optionally"
                + " account-name. Defaults to the environment variables AZURE_STORAGE_CONNECTION_STRING,"
                + " AZURE_STORAGE_KEY, AZURE_STORAGE_SAS_TOKEN and AZURE_STORAGE_ACCOUNT."
        );

    static readonly Option[] S3Options =
        [S3Endpoint, S3Region, S3PathStyle, S3Credentials, S3CAFile, S3Encryption, S3EncryptionKey],
        AzureOptions = [AzureAccount, AzureEndpoint, AzureCredentials];

    public static readonly IReadOnlyList<Option> All = [.. S3Options, .. AzureOptions];

    /// <summary>Parses a backup location and applies the options for its storage provider.</summary>
    /// <param name="source">The name of the option or argument, for use in error messages.</param>
    public static LocationOptions Read(ParseResult parsed, string source, string text)
    {
        var location = Parse(source, text);
        Reject(location is LocationOptions.S3 ? [] : S3Options, "s3://BUCKET/PREFIX");
        Reject(location is LocationOptions.Azure ? [] : AzureOptions, "azblob://CONTAINER/PREFIX");
        return location switch
        {
            LocationOptions.S3 bucket => bucket with
            {
                Endpoint = parsed.GetUrl(S3Endpoint),
                Region = parsed.GetValue(S3Region),
                PathStyle = parsed.GetValue(S3PathStyle),
                CredentialsDirectory = parsed.GetValue(S3Credentials),
                CAFile = parsed.GetValue(S3CAFile),
                Encryption = EncryptionOf(parsed),
            },
            LocationOptions.Azure container => container with
            {
                Account = parsed.GetValue(AzureAccount),
                Endpoint = parsed.GetUrl(AzureEndpoint),
                CredentialsDirectory = parsed.GetValue(AzureCredentials),
            },
            var other => other,
        };

        void Reject(Option[] options, string form)
        {
            if (options.FirstOrDefault(parsed.IsSpecified) is { } unexpected)
                throw new ConfigurationException(
                    $"{unexpected.Name} requires a location of the form {form}, but {source} is {text}"
                );
        }
    }

    static LocationOptions.S3Encryption? EncryptionOf(ParseResult parsed)
    {
        var method = parsed.GetValue(S3Encryption);
        var key = parsed.GetValue(S3EncryptionKey);
        if (method is not (null or "AES256" or "aws:kms"))
            throw new ConfigurationException($"--s3-encryption must be AES256 or aws:kms, not '{method}'");
        if (key is not null && method != "aws:kms")
            throw new ConfigurationException("--s3-encryption-key-id requires --s3-encryption=aws:kms");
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
