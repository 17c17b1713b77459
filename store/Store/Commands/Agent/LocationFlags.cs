using Store.Agent;
using Store.Protocol;
using Store.Server;

namespace Store;

/// <summary>The flags that say how a location of backups is reached.</summary>
static class LocationFlags
{
    static readonly string[] OfS3 =
    [
        "s3-endpoint",
        "s3-region",
        "s3-path-style",
        "s3-credentials-dir",
        "s3-cacert",
        "s3-encryption",
        "s3-encryption-key-id",
    ];
    static readonly string[] OfAzure = ["azure-account", "azure-endpoint", "azure-credentials-dir"];

    public static readonly IReadOnlyList<string> All = [.. OfS3, .. OfAzure];

    /// <summary>Those that may stand without a value.</summary>
    public static readonly IReadOnlyList<string> Booleans = ["s3-path-style"];

    /// <param name="name">The flag of the location itself.</param>
    public static LocationOptions Read(CommandArguments arguments, string name) =>
        Read(arguments, $"--{name}", arguments.Text(name));

    /// <param name="what">Names the location in messages.</param>
    public static LocationOptions Read(CommandArguments arguments, string what, string text)
    {
        var location = Parse(what, text);
        Refuse(arguments, what, text, location is LocationOptions.S3 ? [] : OfS3, "s3://BUCKET/PREFIX");
        Refuse(arguments, what, text, location is LocationOptions.Azure ? [] : OfAzure, "azblob://CONTAINER/PREFIX");
        return location switch
        {
            LocationOptions.S3 bucket => bucket with
            {
                Endpoint = UrlOrNull(arguments, "s3-endpoint", "https://minio.example:9000"),
                Region = arguments.TextOrNull("s3-region"),
                PathStyle = arguments.Has("s3-path-style"),
                CredentialsFolder = arguments.TextOrNull("s3-credentials-dir"),
                CaFile = arguments.TextOrNull("s3-cacert"),
                Encryption = EncryptionOf(arguments),
            },
            LocationOptions.Azure container => container with
            {
                Account = arguments.TextOrNull("azure-account"),
                Endpoint = UrlOrNull(arguments, "azure-endpoint", "http://127.0.0.1:10000/devstoreaccount1"),
                CredentialsFolder = arguments.TextOrNull("azure-credentials-dir"),
            },
            var other => other,
        };
    }

    /// <summary>Flags of another kind of location would be ignored.</summary>
    static void Refuse(CommandArguments arguments, string what, string text, string[] flags, string location)
    {
        if (flags.FirstOrDefault(arguments.Has) is { } stray)
            throw new ConfigurationException($"--{stray} goes with a location {location}, and {what} is {text}");
    }

    static LocationOptions.S3Encryption? EncryptionOf(CommandArguments arguments)
    {
        var (method, key) = (arguments.TextOrNull("s3-encryption"), arguments.TextOrNull("s3-encryption-key-id"));
        if (method is not (null or "AES256" or "aws:kms"))
            throw new ConfigurationException($"--s3-encryption must be AES256 or aws:kms, not '{method}'");
        if (key is not null && method != "aws:kms")
            throw new ConfigurationException("--s3-encryption-key-id goes with --s3-encryption=aws:kms");
        return method is null ? null : new(method, key);
    }

    static LocationOptions Parse(string what, string text)
    {
        try
        {
            return LocationOptions.Parse(text);
        }
        catch (BackupException e)
        {
            throw new ConfigurationException($"{what}: {e.Message}");
        }
    }

    static Uri? UrlOrNull(CommandArguments arguments, string name, string example) =>
        arguments.TextOrNull(name) is not { } text ? null
        : Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https" ? url
        : throw new ConfigurationException($"--{name} must be a URL such as {example}, not '{text}'");
}
