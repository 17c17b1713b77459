using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;
using Store.Backup.Targets;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>Tests responses that MinIO and Ceph cannot be made to send.</summary>
public sealed class S3ResponseTests : IDisposable
{
    readonly DirectoryInfo credentials = Directory.CreateTempSubdirectory("s3-test-");
    readonly ConcurrentQueue<string> notices = new();
    int requests;

    public S3ResponseTests()
    {
        File.WriteAllText(Path.Combine(credentials.FullName, "access-key-id"), "test");
        File.WriteAllText(Path.Combine(credentials.FullName, "secret-access-key"), "testsecret");
    }

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => credentials.Delete(recursive: true);

    [Fact]
    public async Task A_server_without_conditional_writes_gets_plain_uploads()
    {
        await using var server = await StartAsync(
            (http, _) =>
                http.Request.Headers.IfNoneMatch.Count > 0 ? FailAsync(http, 501, "NotImplemented") : Task.CompletedTask
        );
        using var target = Location(server).Open();
        Assert.True(await target.PutNewAsync("a", new byte[1], Cancellation));
        Assert.True(await target.PutNewAsync("a", new byte[1], Cancellation));
        Assert.Equal(3, requests);
    }

    [Fact]
    public async Task A_server_that_rejects_something_else_keeps_getting_conditions()
    {
        var isRejecting = true;
        await using var server = await StartAsync(
            (http, _) =>
                isRejecting ? FailAsync(http, 501, "NotImplemented")
                : http.Request.Headers.IfNoneMatch.Count > 0 ? FailAsync(http, 412, "PreconditionFailed")
                : Task.CompletedTask
        );
        using var target = Location(server).Open();
        await Assert.ThrowsAsync<BackupException>(() => target.PutNewAsync("a", new byte[1], Cancellation));
        isRejecting = false;
        Assert.False(await target.PutNewAsync("a", new byte[1], Cancellation));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_conflict_between_conditional_writes_is_retried_until_it_is_decided(bool wins)
    {
        await using var server = await StartAsync(
            (http, number) =>
                number <= 5 ? FailAsync(http, 409, "ConditionalRequestConflict")
                : wins ? Task.CompletedTask
                : FailAsync(http, 412, "PreconditionFailed")
        );
        using var target = Location(server).Open();
        Assert.Equal(wins, await target.PutNewAsync("a", new byte[1], Cancellation));
    }

    [Fact]
    public async Task A_command_outlasts_throttling_and_reports_it_but_the_agent_gives_up()
    {
        await using var server = await StartAsync(
            (http, number) => number <= 12 ? FailAsync(http, 503, "SlowDown") : SendAsync(http, [7])
        );
        using var agent = (Location(server) with { Patience = TimeSpan.Zero }).Open();
        await Assert.ThrowsAsync<BackupException>(() => agent.GetAsync("a", 1, Cancellation));
        Assert.Equal((4, 0), (requests, notices.Count));
        using var command = Location(server).Open();
        Assert.Equal([7], await command.GetAsync("a", 1, Cancellation));
        Assert.Contains("SlowDown (503); retrying for up to", notices.First(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Patience_has_an_end()
    {
        await using var server = await StartAsync((http, _) => FailAsync(http, 503, "SlowDown"));
        using var target = (Location(server) with { Patience = TimeSpan.FromMilliseconds(100) }).Open();
        var failure = await Assert.ThrowsAsync<BackupException>(() => target.GetAsync("a", 1, Cancellation));
        Assert.Equal(BackupFailure.Unreachable, failure.Failure);
    }

    [Fact]
    public async Task A_command_waits_only_for_a_server_that_has_responded_before()
    {
        await using var server = await StartAsync(
            (http, number) =>
            {
                if (number is 1 or > 8)
                    return SendAsync(http, [7]);
                http.Abort();
                return Task.CompletedTask;
            }
        );
        foreach (
            var wrong in new[]
            {
                Location(server) with
                {
                    CAFile = null,
                },
                Location(server) with
                {
                    Endpoint = new($"http://127.0.0.1:{Ports.Allocate()}"),
                },
            }
        )
        {
            using var unreachable = wrong.Open();
            await Assert.ThrowsAsync<BackupException>(() => unreachable.GetAsync("a", 1, Cancellation));
        }
        Assert.Empty(notices);
        using var target = Location(server).Open();
        await target.GetAsync("a", 1, Cancellation);
        Assert.Equal([7], await target.GetAsync("a", 1, Cancellation));
    }

    [Fact]
    public async Task Cancellation_ends_a_wait()
    {
        await using var server = await StartAsync((http, _) => FailAsync(http, 503, "SlowDown"));
        using var cancel = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        using var target = (Location(server) with { OnWait = _ => cancel.Cancel() }).Open();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => target.GetAsync("a", 1, cancel.Token));
        Assert.Equal(4, requests);
    }

    [Theory]
    [InlineData(403, "AccessDenied", "Access Denied because object protected by object lock.", true)]
    [InlineData(403, "RetentionPolicyNotMet", "", true)]
    [InlineData(409, "ObjectLockedByBucketPolicy", "", true)]
    [InlineData(403, "AccessDenied", "Access Denied", false)]
    public async Task A_rejection_is_not_retried_and_shows_whether_a_lock_caused_it(
        int status,
        string code,
        string message,
        bool isLocked
    )
    {
        await using var server = await StartAsync((http, _) => FailAsync(http, status, code, message));
        using var target = Location(server).Open();
        var deletion = await Assert.ThrowsAsync<BackupException>(() => target.DeleteAsync("a", Cancellation));
        var upload = await Assert.ThrowsAsync<BackupException>(() => target.PutAsync("a", new byte[1], Cancellation));
        Assert.Equal(
            (BackupFailure.Denied, isLocked, isLocked, 2),
            (deletion.Failure, deletion.IsLocked, upload.IsLocked, requests)
        );
    }

    [Theory]
    [InlineData(403, "AccessDenied")]
    [InlineData(501, "NotImplemented")]
    public async Task No_hidden_backups_are_reported_if_versions_cannot_be_listed(int status, string code)
    {
        await using var server = await StartAsync((http, _) => FailAsync(http, status, code));
        using var target = Location(server).Open();
        Assert.Null(await target.FindHiddenVersionAsync(Cancellation));
    }

    [Fact]
    public async Task A_whole_object_is_not_mistaken_for_the_requested_range()
    {
        await using var server = await StartAsync((http, _) => SendAsync(http, [1, 2, 3]));
        using var target = Location(server).Open();
        await Assert.ThrowsAsync<BackupException>(() => target.GetAsync("a", from: 1, bytes: 10, Cancellation));
    }

    [Fact]
    public async Task Thirty_two_downloads_run_at_the_same_time()
    {
        var allArrived = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var server = await StartAsync(
            async (http, number) =>
            {
                if (number == 32)
                    allArrived.SetResult();
                await allArrived.Task.WaitAsync(http.RequestAborted);
                await SendAsync(http, [7]);
            }
        );
        using var target = Location(server).Open();
        await Task.WhenAll(Enumerable.Range(0, 32).Select(_ => target.GetAsync("a", 1, Cancellation)));
        Assert.Equal(32, requests);
    }

    Task<PrivateCAServer> StartAsync(Func<HttpContext, int, Task> respond) =>
        PrivateCAServer.StartAsync(async http =>
        {
            await http.Request.Body.CopyToAsync(Stream.Null, http.RequestAborted);
            await respond(http, Interlocked.Increment(ref requests));
        });

    LocationOptions.S3 Location(PrivateCAServer server) =>
        new("backups", "orders")
        {
            Endpoint = server.Url,
            PathStyle = true,
            CAFile = server.CAFile,
            CredentialsDirectory = credentials.FullName,
            InitialRetryDelay = TimeSpan.FromMilliseconds(0.5),
            Patience = TimeSpan.FromMinutes(5),
            OnWait = notices.Enqueue,
        };

    static async Task SendAsync(HttpContext http, byte[] content)
    {
        http.Response.ContentLength = content.Length;
        await http.Response.Body.WriteAsync(content, http.RequestAborted);
    }

    static Task FailAsync(HttpContext http, int status, string code, string message = "no")
    {
        http.Response.StatusCode = status;
        http.Response.ContentType = "application/xml";
        return http.Response.WriteAsync(
            $"<Error><Code>{code}</Code><Message>{message}</Message></Error>",
            http.RequestAborted
        );
    }
}
