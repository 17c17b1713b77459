using System.Net;
using System.Net.Sockets;
using LocalCluster;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Store.Agent.Restore;
using Store.Agent.Targets;
using Xunit;

namespace Store.Agent.Tests;

/// <summary>Somebody backs up to a server of their own for the first time, and gets one flag wrong.</summary>
public sealed class ServerConnectionTests : IDisposable
{
    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("connection-test-");

    public ServerConnectionTests()
    {
        File.WriteAllText(At("access-key-id"), "test");
        File.WriteAllText(At("secret-access-key"), "testsecret");
        File.WriteAllText(At("account-key"), Convert.ToBase64String(new byte[64]));
    }

    static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_authority_that_nobody_gave_is_asked_for_by_its_flag()
    {
        await using var server = await PrivateServer.StartAsync(Refuse);
        const string why = "is signed by CN=private, which this machine does not know; ";
        Assert.Contains(
            $"{why}give its authority with --s3-cacert",
            await FailAsync(S3(server.Url)),
            StringComparison.Ordinal
        );
        Assert.Contains(
            $"{why}name a file with its authority in the variable SSL_CERT_FILE",
            await FailAsync(Azure(server.Url)),
            StringComparison.Ordinal
        );
        var file = new SnapshotDownload(At("file"), _ => { });
        var options = new UrlOptions(AuthorizationFile: null, CaFile: null, PublicHostsOnly: false);
        var failure = await Assert.ThrowsAsync<BackupException>(() => file.SaveAsync(server.Url, options, Cancelled));
        Assert.Contains($"{why}give its authority with --http-cacert", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_is_wrong_with_a_given_authority_is_told()
    {
        await using var server = await PrivateServer.StartAsync(Refuse);
        using var other = new TestAuthority("other");
        await File.WriteAllTextAsync(At("other.crt"), other.Pem, Cancelled);
        await File.WriteAllTextAsync(At("empty.crt"), "", Cancelled);
        Task<string> With(string file) => FailAsync(S3(server.Url) with { CaFile = At(file) });
        Assert.Contains(
            $"is signed by CN=private, which is not in {At("other.crt")}",
            await With("other.crt"),
            StringComparison.Ordinal
        );
        Assert.Contains(
            $"{At("empty.crt")}: cannot be read: there is no certificate",
            await With("empty.crt"),
            StringComparison.Ordinal
        );
        Assert.Contains($"{At("missing.crt")}: cannot be read: ", await With("missing.crt"), StringComparison.Ordinal);
        var file = new SnapshotDownload(At("file"), _ => { });
        var options = new UrlOptions(AuthorizationFile: null, At("missing.crt"), PublicHostsOnly: false);
        var failure = await Assert.ThrowsAsync<BackupException>(() => file.SaveAsync(server.Url, options, Cancelled));
        Assert.Contains($"{At("missing.crt")}: cannot be read: ", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_certificate_for_another_host_is_told_with_both_names()
    {
        await using var server = await PrivateServer.StartAsync(Refuse, "minio.example", "10.0.0.1");
        var location = S3(server.Url) with { CaFile = server.CaFile };
        const string why = "the certificate of 127.0.0.1 is for minio.example, 10.0.0.1; ";
        Assert.Contains(
            $"{why}name the server as its certificate does",
            await FailAsync(location),
            StringComparison.Ordinal
        );
        Assert.Contains(
            $"{why}name the server as its certificate does",
            await FailAsync(Azure(server.Url)),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_bucket_in_the_name_of_a_host_that_is_not_there_is_told()
    {
        var said = await FailAsync(S3(new("https://minio.invalid:9000")) with { PathStyle = false });
        Assert.Contains("backups.minio.invalid:9000", said, StringComparison.Ordinal);
        Assert.Contains("add --s3-path-style", said, StringComparison.Ordinal);
        Assert.Contains(
            "minio.invalid:9000",
            await FailAsync(Azure(new("https://minio.invalid:9000"))),
            StringComparison.Ordinal
        );
    }

    /// <summary>As behind a firewall: the kernel leaves connections unanswered that nobody has room for.</summary>
    [Fact]
    public async Task An_address_that_nobody_answers_at_is_told()
    {
        using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen(0);
        using var first = new TcpClient();
        await first.ConnectAsync((IPEndPoint)listener.LocalEndPoint!, Cancelled);
        var url = new Uri($"http://{listener.LocalEndPoint}");
        var locations = new LocationOptions.Server[] { S3(url), Azure(url) };
        var said = await Task.WhenAll(
            locations.Select(location => FailAsync(location with { RequestMax = TimeSpan.FromSeconds(6) }))
        );
        Assert.All(said, one => Assert.Contains("is the address right", one, StringComparison.Ordinal));
    }

    /// <summary>Some servers hang up on a request in clear, others answer it.</summary>
    [Fact]
    public async Task The_other_scheme_is_suggested()
    {
        await using var secure = await PrivateServer.StartAsync(Refuse);
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        await using var clear = builder.Build();
        clear.Run(context =>
        {
            context.Response.StatusCode = StatusCodes.Status400BadRequest;
            return context.Response.WriteAsync("Client sent an HTTP request to an HTTPS server.\n", Cancelled);
        });
        await clear.StartAsync(Cancelled);
        var answering = new Uri(clear.Urls.First()).Authority;
        await AskAsync("https", new($"http://{secure.Url.Authority}"));
        await AskAsync("https", new($"http://{answering}"));
        await AskAsync("http", new($"https://{answering}"));

        async Task AskAsync(string other, Uri url) =>
            Assert.All(await Task.WhenAll(FailAsync(S3(url)), FailAsync(Azure(url))), said =>
                Assert.EndsWith($"; should the endpoint be {other}://?", said, StringComparison.Ordinal)
            );
    }

    /// <summary>It may be reached through a proxy, or by the variable that Amazon's tools know.</summary>
    [Fact]
    public async Task A_given_authority_counts_without_an_endpoint_too()
    {
        await using var server = await PrivateServer.StartAsync(Refuse);
        var said = await RestoreAsync(
            new() { ["AWS_ENDPOINT_URL_S3"] = server.Url.ToString() },
            $"--s3-credentials-dir={folder.FullName}",
            $"--s3-cacert={server.CaFile}"
        );
        Assert.Contains("(403)", said, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Credentials_that_nobody_gave_are_asked_for_in_one_line()
    {
        var said = await RestoreAsync(new() { ["AWS_EC2_METADATA_DISABLED"] = "true", ["HOME"] = folder.FullName });
        Assert.Contains("--s3-credentials-dir", Assert.Single(said.Trim().Split('\n')), StringComparison.Ordinal);
    }

    public void Dispose() => folder.Delete(recursive: true);

    string At(string name) => Path.Combine(folder.FullName, name);

    static Task Refuse(HttpContext context)
    {
        context.Response.StatusCode = StatusCodes.Status403Forbidden;
        return Task.CompletedTask;
    }

    LocationOptions.S3 S3(Uri url) =>
        new("backups", "orders")
        {
            Endpoint = url,
            PathStyle = true,
            CredentialsFolder = folder.FullName,
        };

    LocationOptions.Azure Azure(Uri url) =>
        new("backups", "orders")
        {
            Endpoint = new(url, "/account"),
            Account = "account",
            CredentialsFolder = folder.FullName,
        };

    static async Task<string> FailAsync(LocationOptions location)
    {
        using var target = location.Open();
        return (await Assert.ThrowsAsync<BackupException>(() => target.ListAsync("", Cancelled))).Message;
    }

    /// <returns>What it said against it.</returns>
    async Task<string> RestoreAsync(Dictionary<string, string> environment, params string[] flags) =>
        (
            await Shell.RunAsync(
                Binaries.Store,
                ["snapshot", "restore", "--from=s3://backups", $"--data-dir={At("data")}", .. flags],
                environment,
                TimeSpan.FromSeconds(60),
                cancellationToken: Cancelled
            )
        ).Error;
}
