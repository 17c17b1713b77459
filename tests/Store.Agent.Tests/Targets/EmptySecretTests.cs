using Store.Agent.Targets;
using Xunit;

namespace Store.Agent.Tests;

/// <summary>Somebody makes the Secret for a bucket and leaves an entry empty.</summary>
public sealed class EmptySecretTests : IDisposable
{
    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("empty-secret-");

    [Theory]
    [InlineData("access-key-id")]
    [InlineData("secret-access-key")]
    public async Task An_S3_Secret_with_an_empty_key_is_told_with_its_entry(string empty)
    {
        foreach (var entry in new[] { "access-key-id", "secret-access-key" })
            await File.WriteAllTextAsync(
                Path.Combine(folder.FullName, entry),
                entry == empty ? "\n" : "key",
                TestContext.Current.CancellationToken
            );
        using var target = new LocationOptions.S3("backups", "")
        {
            Endpoint = new("http://127.0.0.1:1"),
            CredentialsFolder = folder.FullName,
        }.Open();
        var failure = await Assert.ThrowsAsync<BackupException>(() =>
            target.GetAsync("a", int.MaxValue, TestContext.Current.CancellationToken)
        );
        Assert.Equal(BackupFailure.Misconfigured, failure.Failure);
        Assert.Contains($"{empty} is empty", failure.Message, StringComparison.Ordinal);
    }

    public void Dispose() => folder.Delete(recursive: true);
}
