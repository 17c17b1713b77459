using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;
using Store.Agent.Targets;
using Xunit;

namespace Store.Agent.Tests;

/// <summary>MinIO or Ceph with an authority of the company's own, a bucket with Object Lock, and a policy that demands
/// encryption.</summary>
public sealed class DemandingBucketTests
{
    static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_private_authority_Object_Lock_and_a_policy_for_encryption_are_satisfied()
    {
        await using var server = await PrivateServer.StartAsync(AnswerAsync);
        using var target = Location(server).Open();
        await target.PutAsync("a", new byte[100], Cancelled);
        Assert.True(await target.PutNewAsync("b", new byte[100], Cancelled));
    }

    [Fact]
    public async Task What_is_missing_is_said()
    {
        await using var server = await PrivateServer.StartAsync(AnswerAsync);
        using var open = (Location(server) with { Encryption = null }).Open();
        Assert.Equal(BackupFailure.Denied, (await FailAsync(open)).Failure);
        using var unknown = (Location(server) with { CaFile = null }).Open();
        Assert.Contains("certificate", (await FailAsync(unknown)).Message, StringComparison.OrdinalIgnoreCase);
        using var missing = (Location(server) with { CaFile = "/nowhere/ca.crt" }).Open();
        Assert.Contains("/nowhere/ca.crt", (await FailAsync(missing)).Message, StringComparison.Ordinal);
    }

    /// <summary>A lifecycle rule, or a key of the server's that is gone: other backups are to be used all the
    /// same.</summary>
    [Theory]
    [InlineData(403, "InvalidObjectState", BackupFailure.Damaged, "let no lifecycle rule")]
    [InlineData(400, "KMS.DisabledException", BackupFailure.Misconfigured, "KMS.DisabledException")]
    public async Task An_object_that_alone_cannot_be_read_is_no_failure_of_the_bucket(
        int status,
        string code,
        BackupFailure expected,
        string words
    )
    {
        await using var server = await PrivateServer.StartAsync(context =>
        {
            context.Response.StatusCode = status;
            context.Response.ContentType = "application/xml";
            return context.Response.WriteAsync($"<Error><Code>{code}</Code><Message>no</Message></Error>", Cancelled);
        });
        using var target = Location(server).Open();
        var failure = await Assert.ThrowsAsync<BackupException>(() => target.GetAsync("a", int.MaxValue, Cancelled));
        Assert.Equal(expected, failure.Failure);
        Assert.Contains(words, failure.Message, StringComparison.Ordinal);
    }

    /// <summary>Whoever has the bucket's server, or names one of somebody else, answers as he likes: it is one error,
    /// and nobody reads the answer in a status.</summary>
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
    [InlineData(500, "<Error><Code>SECRET of somebody</Code></Error>")]
    [InlineData(500, "SECRET")]
    public async Task A_list_that_is_none_is_one_error_without_a_word_of_it(int status, string body)
    {
        var asked = 0;
        await using var server = await PrivateServer.StartAsync(context =>
        {
            Interlocked.Increment(ref asked);
            context.Response.StatusCode = status;
            context.Response.ContentType = "application/xml";
            context.Response.Headers.Location = "http://127.0.0.1:1/SECRET";
            return context.Response.WriteAsync(body, Cancelled);
        });
        using var target = (Location(server) with { FirstPause = TimeSpan.FromMilliseconds(1) }).Open();
        var failure = await Assert.ThrowsAsync<BackupException>(() => target.ListAsync("", Cancelled));
        Assert.Equal(BackupFailure.Unreachable, failure.Failure);
        Assert.DoesNotContain("SECRET", failure.Message, StringComparison.Ordinal);
        Assert.InRange(asked, 1, 4);
    }

    [Theory]
    [InlineData(200)]
    [InlineData(500)]
    public async Task An_answer_without_an_end_is_left(int status)
    {
        await using var server = await PrivateServer.StartAsync(async context =>
        {
            context.Response.StatusCode = status;
            var piece = new byte[1 << 20];
            while (!context.RequestAborted.IsCancellationRequested)
                await context.Response.Body.WriteAsync(piece, CancellationToken.None);
        });
        using var target = (Location(server) with { FirstPause = TimeSpan.FromMilliseconds(1) }).Open();
        var failure = await Assert.ThrowsAsync<BackupException>(() => target.ListAsync("", Cancelled));
        Assert.Equal(BackupFailure.Unreachable, failure.Failure);
    }

    [Fact]
    public async Task A_list_of_ever_more_pages_is_left()
    {
        var page = 0;
        await using var server = await PrivateServer.StartAsync(context =>
        {
            context.Response.ContentType = "application/xml";
            return context.Response.WriteAsync(
                "<ListBucketResult><IsTruncated>true</IsTruncated><Contents><Key>orders/a</Key></Contents>"
                    + $"<NextContinuationToken>{page++}</NextContinuationToken></ListBucketResult>",
                Cancelled
            );
        });
        using var target = Location(server).Open();
        var failure = await Assert.ThrowsAsync<BackupException>(() => target.ListAsync("", Cancelled));
        Assert.Contains("it has no end", failure.Message, StringComparison.Ordinal);
    }

    static LocationOptions.S3 Location(PrivateServer server) =>
        new("backups", "orders")
        {
            Endpoint = server.Url,
            PathStyle = true,
            CaFile = server.CaFile,
            Encryption = new("aws:kms", "the-key"),
            CredentialsFolder = CredentialsFolder(),
        };

    static string CredentialsFolder()
    {
        var folder = Directory.CreateTempSubdirectory("s3-test-").FullName;
        File.WriteAllText(Path.Combine(folder, "access-key-id"), "test");
        File.WriteAllText(Path.Combine(folder, "secret-access-key"), "testsecret");
        return folder;
    }

    static Task<BackupException> FailAsync(IBackupTarget target) =>
        Assert.ThrowsAsync<BackupException>(() => target.PutAsync("a", new byte[1], Cancelled));

    [SuppressMessage("Security", "CA5351:Do Not Use Broken Cryptographic Algorithms", Justification = "As S3 does.")]
    static async Task AnswerAsync(HttpContext context)
    {
        using var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body, context.RequestAborted);
        var headers = context.Request.Headers;
        var isRight =
            headers.ContentMD5 == Convert.ToBase64String(MD5.HashData(body.ToArray()))
            && headers["x-amz-server-side-encryption"] == "aws:kms"
            && headers["x-amz-server-side-encryption-aws-kms-key-id"] == "the-key";
        context.Response.StatusCode = isRight ? 200 : 403;
        context.Response.Headers.ETag = "\"1\"";
        if (!isRight)
            await context.Response.WriteAsync("<Error><Code>AccessDenied</Code><Message>no</Message></Error>");
    }
}
