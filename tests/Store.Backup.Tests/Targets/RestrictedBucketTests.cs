using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;
using Store.Backup.Targets;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>
/// Simulates a MinIO or Ceph server with a private CA, a bucket with Object Lock, and a policy that requires
/// server-side encryption.
/// </summary>
public sealed class RestrictedBucketTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Uploads_succeed_with_a_private_CA_Object_Lock_and_required_server_side_encryption()
    {
        await using var server = await PrivateCAServer.StartAsync(RespondAsync);
        using var target = Location(server).Open();
        await target.PutAsync("a", new byte[100], Cancellation);
        Assert.True(await target.PutNewAsync("b", new byte[100], Cancellation));
    }

    [Fact]
    [Tier2]
    public async Task A_missing_CA_or_encryption_setting_is_reported()
    {
        await using var server = await PrivateCAServer.StartAsync(RespondAsync);
        using var unencrypted = (Location(server) with { Encryption = null }).Open();
        Assert.Equal(BackupFailure.Denied, (await FailAsync(unencrypted)).Failure);
        using var unknown = (Location(server) with { CAFile = null }).Open();
        Assert.Contains("certificate", (await FailAsync(unknown)).Message, StringComparison.OrdinalIgnoreCase);
        using var missing = (Location(server) with { CAFile = "/nowhere/ca.crt" }).Open();
        Assert.Contains("/nowhere/ca.crt", (await FailAsync(missing)).Message, StringComparison.Ordinal);
    }

    /// <summary>
    /// A lifecycle rule or a disabled server-side key can make one object unreadable. The other backups must remain
    /// usable.
    /// </summary>
    [Theory]
    [InlineData(403, "InvalidObjectState", BackupFailure.Damaged, "lifecycle rule")]
    [InlineData(400, "KMS.DisabledException", BackupFailure.Misconfigured, "KMS.DisabledException")]
    public async Task A_single_unreadable_object_is_not_reported_as_a_bucket_failure(
        int status,
        string code,
        BackupFailure expected,
        string expectedText
    )
    {
        await using var server = await PrivateCAServer.StartAsync(context =>
        {
            context.Response.StatusCode = status;
            context.Response.ContentType = "application/xml";
            return context.Response.WriteAsync(
                $"<Error><Code>{code}</Code><Message>no</Message></Error>",
                Cancellation
            );
        });
        using var target = Location(server).Open();
        var failure = await Assert.ThrowsAsync<BackupException>(() => target.GetAsync("a", int.MaxValue, Cancellation));
        Assert.Equal(expected, failure.Failure);
        Assert.Contains(expectedText, failure.Message, StringComparison.Ordinal);
    }

    /// <summary>
    /// An attacker can produce arbitrary responses by controlling the server or by pointing the endpoint at another
    /// service. The agent must report a single error, and the response content must not appear in any status.
    /// </summary>
    [Theory]
    [InlineData(200, "SECRET")]
    [InlineData(200, "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>")]
    [InlineData(200, "<ListBucketResult><Contents><Key>SECRET</Key></Contents></ListBucketResult>")]
    [InlineData(
        200,
        "<ListBucketResult><Contents><Key>orders/a</Key><LastModified>SECRET</LastModified></Contents>"
            + "</ListBucketResult>"
    )]
    [InlineData(307, "")]
    [InlineData(500, "<Error><Code>InternalError</Code><Message>SECRET</Message></Error>")]
    [InlineData(500, "<Error><Code>SECRET of another service</Code></Error>")]
    [InlineData(500, "SECRET")]
    public async Task An_invalid_listing_causes_one_error_that_does_not_include_the_response(int status, string body)
    {
        var requests = 0;
        await using var server = await PrivateCAServer.StartAsync(context =>
        {
            Interlocked.Increment(ref requests);
            context.Response.StatusCode = status;
            context.Response.ContentType = "application/xml";
            context.Response.Headers.Location = "http://127.0.0.1:1/SECRET";
            return context.Response.WriteAsync(body, Cancellation);
        });
        using var target = (Location(server) with { InitialRetryDelay = TimeSpan.FromMilliseconds(1) }).Open();
        var failure = await Assert.ThrowsAsync<BackupException>(() => target.ListAsync("", Cancellation));
        Assert.Equal(BackupFailure.Unreachable, failure.Failure);
        Assert.DoesNotContain("SECRET", failure.Message, StringComparison.Ordinal);
        Assert.InRange(requests, 1, 4);
    }

    [Theory]
    [InlineData(200)]
    [InlineData(500)]
    [Tier2]
    public async Task An_endless_response_is_aborted(int status)
    {
        await using var server = await PrivateCAServer.StartAsync(async context =>
        {
            context.Response.StatusCode = status;
            var piece = new byte[1 << 20];
            while (!context.RequestAborted.IsCancellationRequested)
                await context.Response.Body.WriteAsync(piece, CancellationToken.None);
        });
        using var target = (Location(server) with { InitialRetryDelay = TimeSpan.FromMilliseconds(1) }).Open();
        var failure = await Assert.ThrowsAsync<BackupException>(() => target.ListAsync("", Cancellation));
        Assert.Equal(BackupFailure.Unreachable, failure.Failure);
    }

    [Fact]
    [Tier2]
    public async Task A_listing_with_endless_pagination_is_aborted()
    {
        var page = 0;
        await using var server = await PrivateCAServer.StartAsync(context =>
        {
            context.Response.ContentType = "application/xml";
            return context.Response.WriteAsync(
                "<ListBucketResult><IsTruncated>true</IsTruncated><Contents><Key>orders/a</Key></Contents>"
                    + $"<NextContinuationToken>{page++}</NextContinuationToken></ListBucketResult>",
                Cancellation
            );
        });
        using var target = Location(server).Open();
        var failure = await Assert.ThrowsAsync<BackupException>(() => target.ListAsync("", Cancellation));
        Assert.Contains("pagination", failure.Message, StringComparison.Ordinal);
    }

    static LocationOptions.S3 Location(PrivateCAServer server) =>
        new("backups", "orders")
        {
            Endpoint = server.Url,
            PathStyle = true,
            CAFile = server.CAFile,
            Encryption = new("aws:kms", "the-key"),
            CredentialsDirectory = CredentialsDirectory(),
        };

    static string CredentialsDirectory()
    {
        var directory = Directory.CreateTempSubdirectory("s3-test-").FullName;
        File.WriteAllText(Path.Combine(directory, "access-key-id"), "test");
        File.WriteAllText(Path.Combine(directory, "secret-access-key"), "testsecret");
        return directory;
    }

    static Task<BackupException> FailAsync(IBackupTarget target) =>
        Assert.ThrowsAsync<BackupException>(() => target.PutAsync("a", new byte[1], Cancellation));

    [SuppressMessage(
        "Security",
        "CA5351:Do Not Use Broken Cryptographic Algorithms",
        Justification = "The S3 protocol requires MD5."
    )]
    static async Task RespondAsync(HttpContext context)
    {
        using var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body, context.RequestAborted);
        var headers = context.Request.Headers;
        var isValid =
            headers.ContentMD5 == Convert.ToBase64String(MD5.HashData(body.ToArray()))
            && headers["x-amz-server-side-encryption"] == "aws:kms"
            && headers["x-amz-server-side-encryption-aws-kms-key-id"] == "the-key";
        context.Response.StatusCode = isValid ? 200 : 403;
        context.Response.Headers.ETag = "\"1\"";
        if (!isValid)
            await context.Response.WriteAsync("<Error><Code>AccessDenied</Code><Message>no</Message></Error>");
    }
}
