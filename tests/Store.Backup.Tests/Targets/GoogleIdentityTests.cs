using System.Text.Json.Nodes;
using Store.Backup.Targets;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>Tests how the GCS target obtains access tokens, and where it sends them.</summary>
[Tier2]
public sealed class GoogleIdentityTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_metadata_server_is_used_without_a_credential_file()
    {
        await using var server = await GcsServer.StartAsync();
        using var target = Open(server);
        await PutAsync(target);
        await PutAsync(target);
        Assert.Equal([server.Url.Host, "storage.googleapis.com", "storage.googleapis.com"], HostsOf(server));
    }

    [Fact]
    public async Task A_token_is_replaced_early_and_outlasts_an_outage_of_the_token_service()
    {
        await using var server = await GcsServer.StartAsync();
        using var target = Open(server);
        await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => PutAsync(target)));
        Assert.Equal(1, server.Identity.Issued);
        server.Time.Advance(TimeSpan.FromMinutes(31));
        await PutAsync(target);
        Assert.Equal(2, server.Identity.Issued);

        server.Identity.IsDown = true;
        server.Time.Advance(TimeSpan.FromMinutes(50));
        await PutAsync(target);
        server.Time.Advance(TimeSpan.FromMinutes(10));
        Assert.Equal(BackupFailure.Unreachable, (await FailAsync(target)).Failure);
        server.Identity.IsDown = false;
        await PutAsync(target);
    }

    [Fact]
    public async Task A_rejected_token_is_not_used_again()
    {
        await using var server = await GcsServer.StartAsync();
        using var target = Open(server);
        await PutAsync(target);
        server.Identity.RevokeAll();
        Assert.Equal(BackupFailure.Denied, (await FailAsync(target)).Failure);
        await PutAsync(target);
    }

    [Fact]
    public async Task A_service_account_key_or_a_login_is_exchanged_at_Google()
    {
        string[] files =
        [
            GoogleIdentityService.KeyFile("https://oauth2.googleapis.com/token"),
            GoogleIdentityService.KeyFile("https://accounts.google.com/o/oauth2/token"),
            """{"type":"authorized_user","client_id":"id","client_secret":"secret","refresh_token":"refresh"}""",
        ];
        foreach (var file in files)
        {
            await using var server = await GcsServer.StartAsync();
            server.Variables["GOOGLE_APPLICATION_CREDENTIALS"] = server.Write("default.json", file);
            using var target = Open(server);
            await PutAsync(target);
            Assert.Equal(["oauth2.googleapis.com", "storage.googleapis.com"], HostsOf(server));
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_external_account_exchanges_the_current_token_file(bool impersonates)
    {
        await using var server = await GcsServer.StartAsync();
        var account = ExternalAccount(server.Write("token", "projected\n"));
        if (impersonates)
            account["service_account_impersonation_url"] =
                "https://iamcredentials.googleapis.com/v1/projects/-/serviceAccounts/"
                + $"{GoogleIdentityService.Email}:generateAccessToken";
        server.Write("credentials.json", account.ToJsonString());
        using var target = Open(server, server.CredentialsDirectory);
        await PutAsync(target);
        Assert.Equal(impersonates, HostsOf(server).Contains("iamcredentials.googleapis.com"));

        server.Identity.SubjectToken = "rotated";
        server.Time.Advance(TimeSpan.FromHours(1));
        Assert.Equal(BackupFailure.Denied, (await FailAsync(target)).Failure);
        server.Write("token", "rotated");
        await PutAsync(target);
    }

    [Theory]
    [InlineData("type", "\"impersonated_service_account\"")]
    [InlineData("universe_domain", "\"other.example\"")]
    [InlineData("credential_source", """{"executable":{"command":"true"}}""")]
    [InlineData("credential_source", """{"url":"http://other.example/token"}""")]
    [InlineData("token_url", "\"https://sts.googleapis.com.other.example/v1/token\"")]
    [InlineData("token_url", "\"http://sts.googleapis.com/v1/token\"")]
    [InlineData("service_account_impersonation_url", "\"https://other.example/\"")]
    public async Task A_credential_file_cannot_name_a_program_or_another_server(string field, string value)
    {
        await using var server = await GcsServer.StartAsync();
        var account = ExternalAccount(server.Write("token", "projected"));
        account[field] = JsonNode.Parse(value);
        server.Write("credentials.json", account.ToJsonString());
        using var target = Open(server, server.CredentialsDirectory);
        var failure = await FailAsync(target);
        Assert.Equal(BackupFailure.Misconfigured, failure.Failure);
        Assert.Contains($"{field} must", failure.Message, StringComparison.Ordinal);
        Assert.Empty(server.Requests);
    }

    [Theory]
    [InlineData(null, "https://storage.europe-west3.rep.googleapis.com", true)]
    [InlineData(null, "https://storage-private.p.googleapis.com", true)]
    [InlineData(null, "http://storage.googleapis.com", false)]
    [InlineData(null, "https://storage.googleapis.com.other.example", false)]
    [InlineData("https://oauth2.googleapis.com/token", "https://other.example", false)]
    [InlineData("https://emulator.example/token", "https://emulator.example:4443", true)]
    [InlineData("https://emulator.example/token", "http://emulator.example", false)]
    [InlineData("https://emulator.example/token", "https://other.example", false)]
    public async Task A_token_is_sent_only_to_the_storage_of_its_issuer(string? issuer, string endpoint, bool isSent)
    {
        await using var server = await GcsServer.StartAsync();
        if (issuer is not null)
            server.Write("credentials.json", GoogleIdentityService.KeyFile(issuer));
        using var target = Open(server, issuer is null ? null : server.CredentialsDirectory, new(endpoint));
        var failure = (BackupException?)await Record.ExceptionAsync(() => PutAsync(target));
        Assert.Equal(isSent ? null : BackupFailure.Misconfigured, failure?.Failure);
        Assert.Equal(isSent ? 2 : 0, server.Requests.Count);
    }

    static JsonObject ExternalAccount(string tokenFile) =>
        new()
        {
            ["type"] = "external_account",
            ["audience"] = GoogleIdentityService.Audience,
            ["subject_token_type"] = "urn:ietf:params:oauth:token-type:jwt",
            ["token_url"] = "https://sts.googleapis.com/v1/token",
            ["credential_source"] = new JsonObject { ["file"] = tokenFile },
        };

    static GcsTarget Open(GcsServer server, string? directory = null, Uri? endpoint = null)
    {
        server.Variables["GCE_METADATA_HOST"] = server.Url.Authority;
        var location = server.Location() with { Endpoint = endpoint, CredentialsDirectory = directory };
        return new(location, pageSize: 1000, server.Environment);
    }

    static List<string> HostsOf(GcsServer server) => [.. server.Requests.Select(request => request.Url.Host)];

    static Task PutAsync(GcsTarget target) => target.PutAsync("a", new byte[1], Cancellation);

    static Task<BackupException> FailAsync(GcsTarget target) =>
        Assert.ThrowsAsync<BackupException>(() => PutAsync(target));
}
