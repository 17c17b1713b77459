namespace Store.Backup.Targets;

/// <summary>The location of a backup target and the settings for accessing it.</summary>
public closed record LocationOptions
{
    public sealed record LocalDirectory(string Path) : LocationOptions;

    /// <summary>The settings that all object storage services share.</summary>
    /// <param name="Prefix">
    /// The prefix of every object name, without leading or trailing slashes. It may be empty.
    /// </param>
    public closed record Server(string Prefix) : LocationOptions
    {
        /// <summary>The service endpoint, or <c>null</c> to derive it from the other settings.</summary>
        public Uri? Endpoint { get; init; }

        /// <summary>
        /// A directory with one file per credential, such as a mounted Kubernetes Secret, or <c>null</c> to use the
        /// same sources as the provider's own tools.
        /// </summary>
        public string? CredentialsDirectory { get; init; }

        /// <summary>
        /// The timeout for one request, including its body. It must be long enough to transfer 16 MiB.
        /// </summary>
        public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(60);

        /// <summary>The delay before the first retry. The delay doubles with each further retry.</summary>
        public TimeSpan InitialRetryDelay { get; init; } = TimeSpan.FromMilliseconds(250);

        /// <summary>How long a request is retried while the server is busy or has gone away.</summary>
        public TimeSpan Patience { get; init; }

        /// <summary>Receives a line for the user from time to time while <see cref="Patience"/> is used.</summary>
        public Action<string>? OnWait { get; init; }

        /// <summary>The past time at which to read a versioned bucket, or <c>null</c> for the present.</summary>
        public DateTimeOffset? AsOf { get; init; }

        /// <summary>The start of the names of this location's flags, for use in error messages.</summary>
        public string FlagPrefix { get; init; } = "--";

        public string KeyOf(string name) => Prefix.Length == 0 ? name : $"{Prefix}/{name}";
    }

    /// <summary>
    /// The settings for an S3 bucket. Without an endpoint, Amazon S3 is used. The credential files are access-key-id,
    /// secret-access-key and optionally session-token.
    /// </summary>
    public sealed record S3(string Bucket, string Prefix) : Server(Prefix)
    {
        public string? Region { get; init; }

        /// <summary>
        /// The PEM bundle of CAs that verify the server's certificate, or <c>null</c> to use the system trust store.
        /// </summary>
        public string? CAFile { get; init; }

        /// <summary>The server-side encryption to request, or <c>null</c> to use the bucket's default.</summary>
        public S3Encryption? Encryption { get; init; }

        /// <summary>
        /// Whether to use path-style instead of virtual-hosted-style URLs, as most S3-compatible servers require.
        /// </summary>
        public bool PathStyle { get; init; }
    }

    /// <summary>The settings for S3 server-side encryption.</summary>
    /// <param name="Method">Either AES256 or aws:kms.</param>
    /// <param name="KeyId">The KMS key ID for aws:kms, or <c>null</c> to use the account's default key.</param>
    public sealed record S3Encryption(string Method, string? KeyId);

    /// <summary>
    /// The settings for an Azure Blob Storage container. An endpoint is needed only for emulators and other Azure
    /// clouds. It defaults to https://ACCOUNT.blob.core.windows.net or the endpoint in the connection string. The
    /// credential files are connection-string, account-key or sas-token, and optionally account-name. Without any of
    /// the first three, a workload identity or managed identity is used.
    /// </summary>
    public sealed record Azure(string Container, string Prefix) : Server(Prefix)
    {
        /// <summary>The storage account name, or <c>null</c> if the credentials specify it.</summary>
        public string? Account { get; init; }
    }

    /// <summary>The settings for a Google Cloud Storage bucket. The credential file is credentials.json.</summary>
    public sealed record Gcs(string Bucket, string Prefix) : Server(Prefix);

    /// <summary>Creates the backup target.</summary>
    /// <exception cref="BackupException">The settings are inconsistent.</exception>
    public IBackupTarget Open() =>
        this switch
        {
            Server { AsOf: { } time } server => new PastTarget(
                (ObjectStoreTarget)(server with { AsOf = null }).Open(),
                time
            ),
            LocalDirectory(var path) => new DirectoryTarget(path),
            S3 bucket => new S3Target(bucket),
            Azure container => new AzureTarget(container),
            Gcs bucket => new GcsTarget(bucket),
        };

    /// <summary>Parses a backup location.</summary>
    /// <param name="location">
    /// "s3://bucket/prefix", "azblob://container/prefix", "gs://bucket/prefix", "file:///backups" or a directory path.
    /// </param>
    public static LocationOptions Parse(string location)
    {
        if (!location.Contains("://", StringComparison.Ordinal))
            return new LocalDirectory(Path.GetFullPath(location));
        if (!Uri.TryCreate(location, UriKind.Absolute, out var uri))
            throw InvalidLocation(location);
        return uri.Scheme switch
        {
            "file" when uri.Host.Length == 0 => new LocalDirectory(uri.LocalPath),
            "s3" when uri.Host.Length > 0 && uri.Query.Length == 0 => new S3(uri.Host, uri.AbsolutePath.Trim('/')),
            "azblob" when uri.Host.Length > 0 && uri.Query.Length == 0 => new Azure(
                uri.Host,
                uri.AbsolutePath.Trim('/')
            ),
            "gs" when uri.Host.Length > 0 && uri.Query.Length == 0 => new Gcs(uri.Host, uri.AbsolutePath.Trim('/')),
            _ => throw InvalidLocation(location),
        };
    }

    static BackupException InvalidLocation(string location) =>
        new(
            BackupFailure.Misconfigured,
            $"invalid backup location '{location}'; specify a directory path, s3://BUCKET/PREFIX,"
                + $" azblob://CONTAINER/PREFIX or gs://BUCKET/PREFIX"
        );
}
