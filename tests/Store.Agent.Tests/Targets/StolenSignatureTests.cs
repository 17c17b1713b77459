using Store.Agent.Targets;
using Xunit;

namespace Store.Agent.Tests;

/// <summary>Somebody may say where backups go, but not read the Secret with their credentials.</summary>
public sealed class StolenSignatureTests : IDisposable
{
    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("stolen-signature-");

    [Theory]
    [InlineData("sas-token", "sv=2023&sig=a")]
    [InlineData("account-key", "AAAA")]
    public async Task He_names_a_server_of_his_own_and_no_signature_is_sent_there(string name, string secret)
    {
        await File.WriteAllTextAsync(
            Path.Combine(folder.FullName, name),
            secret,
            TestContext.Current.CancellationToken
        );
        using var target = new LocationOptions.Azure("backups", "")
        {
            Account = "payments",
            Endpoint = new("http://127.0.0.1:1"),
            CredentialsFolder = folder.FullName,
        }.Open();
        var failure = await Assert.ThrowsAsync<BackupException>(() =>
            target.GetAsync("a", int.MaxValue, TestContext.Current.CancellationToken)
        );
        Assert.Equal(BackupFailure.Misconfigured, failure.Failure);
        Assert.Contains("127.0.0.1 is not Azure's", failure.Message, StringComparison.Ordinal);
    }

    /// <summary>Azure would take a signature for the others from whoever passes it on.</summary>
    [Theory]
    [InlineData("https://payments.blob.core.windows.net", true)]
    [InlineData("http://azurite:10000/payments", true)]
    [InlineData("http://azurite:10000", false)]
    [InlineData("http://azurite:10000/backups", false)]
    public void An_account_key_signs_for_Azure_and_for_emulators(string endpoint, bool maySign) =>
        Assert.Equal(maySign, AzureClientCache.MaySign(new Uri(endpoint), "payments"));

    [Theory]
    [InlineData("https://payments.blob.core.windows.net", true)]
    [InlineData("https://payments.blob.core.chinacloudapi.cn", true)]
    [InlineData("http://payments.blob.core.windows.net", false)]
    [InlineData("https://payments.blob.core.windows.net.evil.example", false)]
    public void Azures_own_servers_get_it(string endpoint, bool isAzures) =>
        Assert.Equal(isAzures, AzureClientCache.IsAzures(new Uri(endpoint)));

    public void Dispose() => folder.Delete(recursive: true);
}
