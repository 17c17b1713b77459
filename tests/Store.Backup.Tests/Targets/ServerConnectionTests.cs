using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Store.Backup.Restore;
using Store.Backup.Targets;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>Tests the errors for common flag mistakes when backing up to a self-hosted server.</summary>
[Tier2]
public sealed class ServerConnectionTests : IDisposable
{
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("connection-test-");

    public ServerConnectionTests()
    {
        File.WriteAllText(At("access-key-id"), "test");
        File.WriteAllText(At("secret-access-key"), "testsecret");
        File.WriteAllText(At("account-key"), Convert.ToBase64String(new byte[64]));
    }

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_error_for_an_unknown_CA_names_the_setting_that_provides_the_CA()
    {
        await using var server = await PrivateCAServer.StartAsync(Reject);
        const string untrusted = "CN=private.*trust store";
        Assert.Matches($"{untrusted}.*--s3-cacert", await FailAsync(S3(server.Url)));
        Assert.Matches($"{untrusted}.*SSL_CERT_FILE", await FailAsync(Azure(server.Url)));
        var file = new SnapshotDownload(At("file"), _ => { });
        var options = new UrlOptions(AuthorizationFile: null, CAFile: null, PublicHostsOnly: false);
        var failure = await Assert.ThrowsAsync<BackupException>(() =>
            file.SaveAsync(server.Url, options, Cancellation)
        );
        Assert.Matches($"{untrusted}.*--http-cacert", failure.Message);
    }

    [Fact]
    public async Task A_wrong_empty_or_missing_CA_file_is_reported()
    {
        await using var server = await PrivateCAServer.StartAsync(Reject);
        using var scheme = new TestCA("other");
        await File.WriteAllTextAsync(At("other.crt"), scheme.Pem, Cancellation);
        await File.WriteAllTextAsync(At("empty.crt"), "", Cancellation);
        Task<string> FailWithCAAsync(string file) => FailAsync(S3(server.Url) with { CAFile = At(file) });
        Assert.Contains(
            $"CN=private, which is not in {At("other.crt")}",
            await FailWithCAAsync("other.crt"),
            StringComparison.Ordinal
        );
        Assert.Contains(
            $"{At("empty.crt")}: no PEM-encoded certificate found",
            await FailWithCAAsync("empty.crt"),
            StringComparison.Ordinal
        );
        Assert.Contains(
            $"cannot read {At("missing.crt")}",
            await FailWithCAAsync("missing.crt"),
            StringComparison.Ordinal
        );
        var file = new SnapshotDownload(At("file"), _ => { });
        var options = new UrlOptions(AuthorizationFile: null, At("missing.crt"), PublicHostsOnly: false);
        var failure = await Assert.ThrowsAsync<BackupException>(() =>
            file.SaveAsync(server.Url, options, Cancellation)
        );
        Assert.Contains($"cannot read {At("missing.crt")}", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_host_name_mismatch_is_reported_with_the_requested_and_the_valid_names()
    {
        await using var server = await PrivateCAServer.StartAsync(Reject, "minio.example", "10.0.0.1");
        var location = S3(server.Url) with { CAFile = server.CAFile };
        const string mismatch = @"certificate of 127\.0\.0\.1 .*minio\.example, 10\.0\.0\.1; .*host name";
        Assert.Matches(mismatch, await FailAsync(location));
        Assert.Matches(mismatch, await FailAsync(Azure(server.Url)));
    }

    [Fact]
    public async Task An_unresolvable_virtual_hosted_bucket_name_suggests_path_style_URLs()
    {
        var error = await FailAsync(S3(new("https://minio.invalid:9000")) with { PathStyle = false });
        Assert.Contains("backups.minio.invalid:9000", error, StringComparison.Ordinal);
        Assert.Contains("--s3-path-style", error, StringComparison.Ordinal);
        Assert.Contains(
            "minio.invalid:9000",
            await FailAsync(Azure(new("https://minio.invalid:9000"))),
            StringComparison.Ordinal
        );
    }

    /// <summary>Simulates a firewall. The kernel drops connection attempts while the listen backlog is full.</summary>
    [Fact]
    public async Task A_connection_timeout_is_reported()
    {
        using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen(0);
        using var first = new TcpClient();
        await first.ConnectAsync((IPEndPoint)listener.LocalEndPoint!, Cancellation);
        var url = new Uri($"http://{listener.LocalEndPoint}");
        var locations = new LocationOptions.Server[] { S3(url), Azure(url) };
        var error = await Task.WhenAll(
            locations.Select(location => FailAsync(location with { RequestTimeout = TimeSpan.FromSeconds(6) }))
        );
        Assert.All(error, one => Assert.Contains("connection timed out", one, StringComparison.Ordinal));
    }

    /// <summary>
    /// Some TLS servers close the connection on a plaintext request, and others respond with an error.
    /// </summary>
    [Fact]
    public async Task A_scheme_mismatch_suggests_the_correct_scheme()
    {
        await using var secure = await PrivateCAServer.StartAsync(Reject);
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        await using var plaintext = builder.Build();
        plaintext.Run(context =>
        {
            context.Response.StatusCode = StatusCodes.Status400BadRequest;
            return context.Response.WriteAsync("Client sent an HTTP request to an HTTPS server.\n", Cancellation);
        });
        await plaintext.StartAsync(Cancellation);
        var responding = new Uri(plaintext.Urls.First()).Authority;
        await AssertSuggestsAsync("https", new($"http://{secure.Url.Authority}"));
        await AssertSuggestsAsync("https", new($"http://{responding}"));
        await AssertSuggestsAsync("http", new($"https://{responding}"));

        async Task AssertSuggestsAsync(string scheme, Uri url) =>
            Assert.All(await Task.WhenAll(FailAsync(S3(url)), FailAsync(Azure(url))), error =>
                Assert.EndsWith($"use {scheme}://", error, StringComparison.Ordinal)
            );
    }

    /// <summary>
    /// The server may be reached through a proxy or through the AWS SDK's endpoint environment variable.
    /// </summary>
    [Fact]
    public async Task The_CA_file_is_used_even_if_no_endpoint_flag_is_set()
    {
        await using var server = await PrivateCAServer.StartAsync(Reject);
        var error = await RestoreAsync(
            new() { ["AWS_ENDPOINT_URL_S3"] = server.Url.ToString() },
            $"--s3-credentials-dir={directory.FullName}",
            $"--s3-cacert={server.CAFile}"
        );
        Assert.Contains("(403)", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Missing_credentials_are_reported_in_one_line()
    {
        var error = await RestoreAsync(new() { ["AWS_EC2_METADATA_DISABLED"] = "true", ["HOME"] = directory.FullName });
        Assert.Contains("--s3-credentials-dir", Assert.Single(error.Trim().Split('\n')), StringComparison.Ordinal);
    }

    public void Dispose() => directory.Delete(recursive: true);

    string At(string name) => Path.Combine(directory.FullName, name);

    static Task Reject(HttpContext context)
    {
        context.Response.StatusCode = StatusCodes.Status403Forbidden;
        return Task.CompletedTask;
    }

    LocationOptions.S3 S3(Uri url) =>
        new("backups", "orders")
        {
            Endpoint = url,
            PathStyle = true,
            CredentialsDirectory = directory.FullName,
        };

    LocationOptions.Azure Azure(Uri url) =>
        new("backups", "orders")
        {
            Endpoint = new(url, "/account"),
            Account = "account",
            CredentialsDirectory = directory.FullName,
        };

    static async Task<string> FailAsync(LocationOptions location)
    {
        using var target = location.Open();
        return (await Assert.ThrowsAsync<BackupException>(() => target.ListAsync("", Cancellation))).Message;
    }

    /// <summary>Runs a restore that is expected to fail and returns its standard error.</summary>
    async Task<string> RestoreAsync(Dictionary<string, string> environment, params string[] flags) =>
        (
            await Shell.RunAsync(
                Binaries.Store,
                ["snapshot", "restore", "--location=s3://backups", $"--data-dir={At("data")}", .. flags],
                environment,
                TimeSpan.FromSeconds(60),
                cancellationToken: Cancellation
            )
        ).Error;
}
