using Store.Backup.Targets;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>
/// Covers an attacker who can configure the backup endpoint but cannot read the Secret that contains the credentials.
/// </summary>
public sealed class StolenSignatureTests : IDisposable
{
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("stolen-signature-");

    [Theory]
    [InlineData("sas-token", "sv=2023&sig=a")]
    [InlineData("account-key", "AAAA")]
    public async Task No_signature_is_sent_to_an_endpoint_outside_Azure(string name, string secret)
    {
        await File.WriteAllTextAsync(
            Path.Combine(directory.FullName, name),
            secret,
            TestContext.Current.CancellationToken
        );
        using var target = new LocationOptions.Azure("backups", "")
        {
            Account = "payments",
            Endpoint = new("http://127.0.0.1:1"),
            CredentialsDirectory = directory.FullName,
        }.Open();
        var failure = await Assert.ThrowsAsync<BackupException>(() =>
            target.GetAsync("a", int.MaxValue, TestContext.Current.CancellationToken)
        );
        Assert.Equal(BackupFailure.Misconfigured, failure.Failure);
        Assert.Contains("127.0.0.1 is not an Azure endpoint", failure.Message, StringComparison.Ordinal);
    }

    /// <summary>
    /// If requests to the rejected endpoints were signed, the receiving server could replay them to Azure, and Azure
    /// would accept them.
    /// </summary>
    [Theory]
    [InlineData("https://payments.blob.core.windows.net", true)]
    [InlineData("http://azurite:10000/payments", true)]
    [InlineData("http://azurite:10000", false)]
    [InlineData("http://azurite:10000/backups", false)]
    public void An_account_key_signs_requests_only_for_Azure_and_for_emulators(string endpoint, bool maySign) =>
        Assert.Equal(maySign, AzureClientCache.IsSafeToSign(new Uri(endpoint), "payments"));

    [Theory]
    [InlineData("https://payments.blob.core.windows.net", true)]
    [InlineData("https://payments.blob.core.chinacloudapi.cn", true)]
    [InlineData("http://payments.blob.core.windows.net", false)]
    [InlineData("https://payments.blob.core.windows.net.evil.example", false)]
    public void Only_HTTPS_URLs_in_Azure_storage_domains_are_Azure_endpoints(string endpoint, bool isAzure) =>
        Assert.Equal(isAzure, AzureClientCache.IsAzureEndpoint(new Uri(endpoint)));

    public void Dispose() => directory.Delete(recursive: true);
}
