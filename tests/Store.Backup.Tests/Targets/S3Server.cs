using Amazon.S3;
using Amazon.S3.Model;
using Store.Backup.Targets;
using Xunit;

[assembly: AssemblyFixture(typeof(LocalS3))]

namespace Store.Backup.Tests;

/// <summary>A dedicated bucket for one test on a real S3 server on loopback.</summary>
sealed class S3Server : IObjectServer
{
    readonly AmazonS3Client client;
    readonly DirectoryInfo credentials = Directory.CreateTempSubdirectory("s3-test-");

    S3Server(Uri url)
    {
        Url = url;
        client = new(
            "test",
            "testsecret",
            new AmazonS3Config
            {
                ServiceURL = url.ToString(),
                ForcePathStyle = true,
                RequestChecksumCalculation = Amazon.Runtime.RequestChecksumCalculation.WHEN_REQUIRED,
                ResponseChecksumValidation = Amazon.Runtime.ResponseChecksumValidation.WHEN_REQUIRED,
            }
        );
        SetCredentials(valid: true);
    }

    public Uri Url { get; }

    public string Bucket { get; } = $"backups-{Guid.NewGuid():N}";

    public string CredentialsDirectory => credentials.FullName;

    /// <summary>Creates a bucket on Ceph.</summary>
    public static async Task<S3Server> StartAsync(CancellationToken cancellationToken) =>
        await StartAsync(await LocalS3.UrlAsync(), cancellationToken);

    public static async Task<S3Server> StartAsync(Uri url, CancellationToken cancellationToken)
    {
        var server = new S3Server(url);
        await server.client.PutBucketAsync(server.Bucket, cancellationToken);
        return server;
    }

    public Task EnableVersioningAsync(CancellationToken cancellationToken) =>
        client.PutBucketVersioningAsync(
            new()
            {
                BucketName = Bucket,
                VersioningConfig = new() { Status = VersionStatus.Enabled },
            },
            cancellationToken
        );

    LocationOptions IObjectServer.Location(Uri? proxy) => Location(proxy);

    public LocationOptions.S3 Location(Uri? proxy = null) =>
        new(Bucket, "orders")
        {
            Endpoint = proxy ?? Url,
            PathStyle = true,
            CredentialsDirectory = CredentialsDirectory,
            RequestTimeout = TimeSpan.FromSeconds(30),
            InitialRetryDelay = TimeSpan.FromMilliseconds(5),
        };

    public IBackupTarget OpenWithPageSize(int objects) => new S3Target(Location(), objects);

    public LocationOptions MissingLocation => Location() with { Bucket = "no-such-bucket" };

    public string LocationFlag => $"s3://{Bucket}/orders";

    public IReadOnlyList<string> Flags(Uri proxy) =>
        [$"--s3-endpoint={proxy}", "--s3-path-style", $"--s3-credentials-dir={CredentialsDirectory}"];

    public Rejection StorageFullResponse { get; } =
        new(
            403,
            "<?xml version=\"1.0\" encoding=\"UTF-8\"?><Error><Code>QuotaExceeded</Code><Message>the quota of"
                + " the bucket is used up</Message></Error>"
        );

    public void SetCredentials(bool valid)
    {
        File.WriteAllText(Path.Combine(CredentialsDirectory, "access-key-id"), "test\n");
        File.WriteAllText(Path.Combine(CredentialsDirectory, "secret-access-key"), valid ? "testsecret\n" : "wrong\n");
    }

    public void RemoveCredentials() => File.Delete(Path.Combine(CredentialsDirectory, "secret-access-key"));

    public async ValueTask DisposeAsync()
    {
        for (var page = new ListVersionsResponse { IsTruncated = true }; page.IsTruncated is true; )
        {
            page = await client.ListVersionsAsync(Bucket);
            foreach (var stored in page.Versions ?? [])
                await client.DeleteObjectAsync(Bucket, stored.Key, stored.VersionId);
        }
        await client.DeleteBucketAsync(Bucket);
        client.Dispose();
        credentials.Delete(recursive: true);
    }
}
