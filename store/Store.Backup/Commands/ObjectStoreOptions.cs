using System.CommandLine;
using System.Globalization;
using Store.Backup.Targets;
using Store.Protocol;
using static Store.Cli.Options.CommandOptions;
using static Store.Cli.Options.Vocabulary;

namespace Store.Backup.Commands;

/// <summary>Defines the options for accessing a backup target in S3, Azure Blob Storage or GCS.</summary>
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
                + " AZURE_STORAGE_KEY, AZURE_STORAGE_SAS_TOKEN and AZURE_STORAGE_ACCOUNT. If there is no key or"
                + " signature, a workload identity or managed identity is used."
        ),
        GcsEndpoint = Value(
            "--gcs-endpoint",
            "URL",
            "Google Cloud Storage endpoint. Defaults to `https://storage.googleapis.com`."
        ),
        GcsCredentials = Value(
            "--gcs-credentials-dir",
            "DIR",
            "Directory that contains the file credentials.json: a service account key or an external account"
                + " configuration. Defaults to Application Default Credentials, such as GKE workload identity."
        );

    static readonly Option[] S3Options =
        [S3Endpoint, S3Region, S3PathStyle, S3Credentials, S3CAFile, S3Encryption, S3EncryptionKey],
        AzureOptions = [AzureAccount, AzureEndpoint, AzureCredentials],
        GcsOptions = [GcsEndpoint, GcsCredentials];

    public static readonly IReadOnlyList<Option> All = [.. S3Options, .. AzureOptions, .. GcsOptions];

    /// <summary>Selects a past state of a versioned bucket. Only commands that never write may offer it.</summary>
    public static readonly Option<string> AsOf = Value(
        "--location-as-of",
        "TIME",
        "Read a versioned bucket as it was at this time, such as 2026-11-27T20:34:00Z. Use it if backups were deleted"
            + " or overwritten."
    );

    /// <summary>The options of a command that only reads. Such a command also waits for a busy server.</summary>
    public static readonly IReadOnlyList<Option> ForReading = [.. All, AsOf];

    static readonly TimeSpan CommandPatience = TimeSpan.FromMinutes(5);

    /// <summary>The same options for a second location, each starting with --second-.</summary>
    public static class Second
    {
        const string Prefix = "--second-";

        static readonly Dictionary<Option, Option> Counterparts = ObjectStoreOptions.All.ToDictionary(
            option => option,
            CounterpartOf
        );

        public static readonly IReadOnlyList<Option> All =
        [
            .. ObjectStoreOptions.All.Select(option => Counterparts[option]),
        ];

        /// <inheritdoc cref="ObjectStoreOptions.Read"/>
        public static LocationOptions Read(ParseResult parsed, string source, string text) =>
            ReadLocation(new(parsed, Prefix, option => Counterparts[option]), source, text);

        static Option CounterpartOf(Option option)
        {
            var name = Prefix + option.Name[2..];
            var description = $"Like {option.Name}, for the second location.";
            return option is Option<bool> ? Switch(name, description) : Value(name, option.HelpName!, description);
        }
    }

    /// <summary>Parses a backup location and applies the options for its storage provider.</summary>
    /// <param name="source">The name of the option or argument, for use in error messages.</param>
    public static LocationOptions Read(ParseResult parsed, string source, string text)
    {
        var location = ReadLocation(new(parsed, "--", option => option), source, text);
        if (!parsed.CommandResult.Command.Options.Contains(AsOf))
            return location;
        if (parsed.GetValue(AsOf) is { } time)
            location = location is LocationOptions.Server server
                ? server with
                {
                    AsOf = ParsePastTime(time),
                }
                : throw new ConfigurationException(
                    $"{AsOf.Name} requires a bucket with versioning, but {source} is the directory {text}"
                );
        return WithPatience(parsed, location);
    }

    /// <summary>Makes requests wait for a busy server, and report it. The agent has its own backoff instead.</summary>
    public static LocationOptions WithPatience(ParseResult parsed, LocationOptions location) =>
        location is LocationOptions.Server server
            ? server with
            {
                Patience = CommandPatience,
                OnWait = line => parsed.InvocationConfiguration.Error.WriteLine($"warning: {line}"),
            }
            : location;

    static LocationOptions ReadLocation(Flags flags, string source, string text)
    {
        var location = Parse(source, text);
        Reject(location is LocationOptions.S3 ? [] : S3Options, "s3://BUCKET/PREFIX");
        Reject(location is LocationOptions.Azure ? [] : AzureOptions, "azblob://CONTAINER/PREFIX");
        Reject(location is LocationOptions.Gcs ? [] : GcsOptions, "gs://BUCKET/PREFIX");
        if (location is LocationOptions.Server server)
            location = server with { FlagPrefix = flags.Prefix };
        return location switch
        {
            LocationOptions.S3 bucket => bucket with
            {
                Endpoint = flags.GetUrl(S3Endpoint),
                Region = flags.GetValue(S3Region),
                PathStyle = flags.GetValue(S3PathStyle),
                CredentialsDirectory = flags.GetValue(S3Credentials),
                CAFile = flags.GetValue(S3CAFile),
                Encryption = EncryptionOf(flags),
            },
            LocationOptions.Azure container => container with
            {
                Account = flags.GetValue(AzureAccount),
                Endpoint = flags.GetUrl(AzureEndpoint),
                CredentialsDirectory = flags.GetValue(AzureCredentials),
            },
            LocationOptions.Gcs bucket => bucket with
            {
                Endpoint = flags.GetUrl(GcsEndpoint),
                CredentialsDirectory = flags.GetValue(GcsCredentials),
            },
            var other => other,
        };

        void Reject(Option[] options, string form)
        {
            if (options.Select(flags.Actual).FirstOrDefault(flags.Parsed.IsSpecified) is { } unexpected)
                throw new ConfigurationException(
                    $"{unexpected.Name} requires a location of the form {form}, but {source} is {text}"
                );
        }
    }

    static LocationOptions.S3Encryption? EncryptionOf(Flags flags)
    {
        var method = flags.GetValue(S3Encryption);
        var key = flags.GetValue(S3EncryptionKey);
        var methodFlag = flags.Actual(S3Encryption).Name;
        if (method is not (null or "AES256" or "aws:kms"))
            throw new ConfigurationException($"{methodFlag} must be AES256 or aws:kms, not '{method}'");
        if (key is not null && method != "aws:kms")
            throw new ConfigurationException($"{flags.Actual(S3EncryptionKey).Name} requires {methodFlag}=aws:kms");
        return method is null ? null : new(method, key);
    }

    /// <summary>Requires a time zone and the past, because a time after an attack would show its damage.</summary>
    static DateTimeOffset ParsePastTime(string text)
    {
        string[] formats = ["yyyy-MM-dd'T'HH:mm:ss.FFFFFFF'Z'", "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFzzz"];
        if (
            !DateTimeOffset.TryParseExact(
                text,
                formats,
                CultureInfo.InvariantCulture,
                DateTimeStyles.AssumeUniversal,
                out var time
            )
        )
            throw new ConfigurationException(
                $"{AsOf.Name} must be a time with a time zone, such as 2026-11-27T20:34:00Z, not '{text}'"
            );
        if (time > DateTimeOffset.UtcNow.AddMinutes(1))
            throw new ConfigurationException($"{AsOf.Name} is in the future; the current time is {DateTime.UtcNow:s}Z");
        return time;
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

    /// <summary>Reads the options of one of a command's locations.</summary>
    /// <param name="Actual">Maps an option of the first location to that of this location.</param>
    sealed record Flags(ParseResult Parsed, string Prefix, Func<Option, Option> Actual)
    {
        public T? GetValue<T>(Option<T> option) => Parsed.GetValue((Option<T>)Actual(option));

        public Uri? GetUrl(Option<string> option) => Parsed.GetUrl((Option<string>)Actual(option));
    }
}
