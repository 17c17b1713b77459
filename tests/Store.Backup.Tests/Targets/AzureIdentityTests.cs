using Store.Backup.Targets;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>Tests how the Azure target obtains Microsoft Entra ID tokens, and where it sends them.</summary>
[Tier2]
public sealed class AzureIdentityTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_workload_identity_is_exchanged_once_for_several_requests()
    {
        await using var server = await AzureAccountServer.StartAsync();
        using var target = server.Open();
        await PutAsync(target);
        await PutAsync(target);
        Assert.Equal(
            ["login.example", "payments.blob.core.windows.net", "payments.blob.core.windows.net"],
            server.Requests.Select(request => request.Url.Host)
        );
    }

    [Fact]
    public async Task A_managed_identity_is_used_without_a_token_file()
    {
        await using var server = await AzureAccountServer.StartAsync();
        server.Variables.Remove("AZURE_FEDERATED_TOKEN_FILE");
        // The SDK reads these variables itself. No other test uses a managed identity.
        Environment.SetEnvironmentVariable("IDENTITY_ENDPOINT", $"{server.Url}msi/token");
        Environment.SetEnvironmentVariable("IDENTITY_HEADER", AzureAccountServer.IdentityHeader);
        using var target = server.Open();
        await PutAsync(target);
        Assert.Equal(["/msi/token", "/backups/orders/a"], server.Requests.Select(request => request.Url.AbsolutePath));
    }

    [Theory]
    [InlineData("AZURE_CLIENT_ID", "unknown", BackupFailure.Denied, "AADSTS700213")]
    [InlineData("AZURE_TENANT_ID", "", BackupFailure.Misconfigured, "AZURE_TENANT_ID")]
    [InlineData("AZURE_FEDERATED_TOKEN_FILE", "/nowhere/token", BackupFailure.Misconfigured, "/nowhere/token")]
    [InlineData("AZURE_AUTHORITY_HOST", "http://login.example/", BackupFailure.Misconfigured, "https")]
    public async Task A_wrong_setting_is_reported(string variable, string value, BackupFailure kind, string text)
    {
        await using var server = await AzureAccountServer.StartAsync();
        server.Variables[variable] = value;
        using var target = server.Open();
        var failure = await Assert.ThrowsAsync<BackupException>(() => PutAsync(target));
        Assert.Contains(text, failure.Message, StringComparison.Ordinal);
        Assert.Equal(kind, failure.Failure);
    }

    [Theory]
    [InlineData("payments", "http://payments.blob.core.windows.net", null)]
    [InlineData("payments", "https://other.example/payments", null)]
    [InlineData("other.example/", null, null)]
    [InlineData("other.example/", null, "sv=2023&sig=a")]
    public async Task No_token_is_sent_outside_Azure_or_without_TLS(string account, string? endpoint, string? signature)
    {
        await using var server = await AzureAccountServer.StartAsync();
        if (signature is not null)
            server.Variables["AZURE_STORAGE_SAS_TOKEN"] = signature;
        using var target = server.Open(
            server.Location with
            {
                Account = account,
                Endpoint = endpoint is null ? null : new(endpoint),
            }
        );
        var failure = await Assert.ThrowsAsync<BackupException>(() => PutAsync(target));
        Assert.Equal(BackupFailure.Misconfigured, failure.Failure);
        Assert.Empty(server.Requests);
    }

    [Fact]
    public async Task A_credentials_directory_selects_an_identity_only_if_it_names_the_account()
    {
        await using var server = await AzureAccountServer.StartAsync();
        using var target = server.Open(server.Location with { CredentialsDirectory = server.CredentialsDirectory });
        var failure = await Assert.ThrowsAsync<BackupException>(() => PutAsync(target));
        Assert.Equal(BackupFailure.Misconfigured, failure.Failure);
        Assert.Empty(server.Requests);
        server.Write("account-name", "payments");
        await PutAsync(target);
        Assert.Equal(["orders/a"], server.Names);
    }

    static Task PutAsync(AzureTarget target) => target.PutAsync("a", new byte[1], Cancellation);
}
