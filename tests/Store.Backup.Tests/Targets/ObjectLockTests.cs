using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>Tests a bucket with Object Lock, which prevents permanent deletion, on a real S3 server.</summary>
[Tier2]
public sealed class ObjectLockTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_bucket_with_Object_Lock_accepts_backups_and_retains_deleted_objects()
    {
        await using var server = await S3Server.StartAsync(Cancellation);
        using var client = new AmazonS3Client(
            "test",
            "testsecret",
            new AmazonS3Config
            {
                ServiceURL = server.Url.ToString(),
                ForcePathStyle = true,
                RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
                ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
            }
        );
        var bucket = $"locked-{Guid.NewGuid():N}";
        await client.PutBucketAsync(
            new PutBucketRequest { BucketName = bucket, ObjectLockEnabledForBucket = true },
            Cancellation
        );
        try
        {
            await client.PutObjectLockConfigurationAsync(
                new()
                {
                    BucketName = bucket,
                    ObjectLockConfiguration = new()
                    {
                        ObjectLockEnabled = ObjectLockEnabled.Enabled,
                        Rule = new()
                        {
                            DefaultRetention = new() { Days = 1, Mode = ObjectLockRetentionMode.Governance },
                        },
                    },
                },
                Cancellation
            );
            using var target = (server.Location() with { Bucket = bucket }).Open();
            await target.PutAsync("a", new byte[1000], Cancellation);
            Assert.True(await target.PutNewAsync("b", new byte[1000], Cancellation));
            await target.DeleteAsync("a", Cancellation);
            Assert.Equal(["b"], (await target.ListAsync("", Cancellation)).Select(stored => stored.Name));
            Assert.Equal(2, (await VersionsAsync(client, bucket)).Count(version => version.IsDeleteMarker is not true));
        }
        finally
        {
            foreach (var version in await VersionsAsync(client, bucket))
                await client.DeleteObjectAsync(
                    new()
                    {
                        BucketName = bucket,
                        Key = version.Key,
                        VersionId = version.VersionId,
                        BypassGovernanceRetention = true,
                    },
                    CancellationToken.None
                );
            await client.DeleteBucketAsync(bucket, CancellationToken.None);
        }
    }

    static async Task<List<S3ObjectVersion>> VersionsAsync(AmazonS3Client client, string bucket) =>
        (await client.ListVersionsAsync(bucket, CancellationToken.None)).Versions ?? [];
}
