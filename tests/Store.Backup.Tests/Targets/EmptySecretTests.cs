using Store.Backup.Targets;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>Tests a bucket credentials Secret that has an empty entry.</summary>
public sealed class EmptySecretTests : IDisposable
{
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("empty-secret-");

    [Theory]
    [InlineData("access-key-id")]
    [InlineData("secret-access-key")]
    public async Task An_empty_entry_in_an_S3_Secret_is_reported_by_name(string empty)
    {
        foreach (var entry in new[] { "access-key-id", "secret-access-key" })
            await File.WriteAllTextAsync(
                Path.Combine(directory.FullName, entry),
                entry == empty ? "\n" : "key",
                TestContext.Current.CancellationToken
            );
        using var target = new LocationOptions.S3("backups", "")
        {
            Endpoint = new("http://127.0.0.1:1"),
            CredentialsDirectory = directory.FullName,
        }.Open();
        var failure = await Assert.ThrowsAsync<BackupException>(() =>
            target.GetAsync("a", int.MaxValue, TestContext.Current.CancellationToken)
        );
        Assert.Equal(BackupFailure.Misconfigured, failure.Failure);
        Assert.Contains($"{empty} is empty", failure.Message, StringComparison.Ordinal);
    }

    public void Dispose() => directory.Delete(recursive: true);
}
