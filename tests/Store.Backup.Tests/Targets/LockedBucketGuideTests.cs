using System.Text;
using System.Text.RegularExpressions;
using Amazon.Runtime;
using Amazon.S3;
using Store.Backup.Targets;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>Runs the commands of backup-targets.md against MinIO, with a real member and agent.</summary>
[Tier2]
public sealed partial class LockedBucketGuideTests(LocalMinio minio) : IDisposable
{
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("locked-guide-");

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    string Credentials => Path.Combine(directory.FullName, "credentials");

    public void Dispose() => directory.Delete(recursive: true);

    [Fact]
    public async Task Backups_that_were_deleted_or_overwritten_with_the_agents_credentials_are_restored()
    {
        var url = await minio.UrlAsync();
        (await RunAsync(CommandsOf("Create the bucket"))).Succeeded();
        Assert.Matches(
            "\"ExpiredObjectDeleteMarker\": ?true",
            (await RunAsync("mc ilm rule export minio/store-backups")).Succeeded().Output
        );
        (await RunAsync(CommandsOf("Grant the least permissions"))).Succeeded();
        await BackUpAsync(url);

        using var target = new LocationOptions.S3("store-backups", "orders")
        {
            Endpoint = url,
            PathStyle = true,
            CredentialsDirectory = Credentials,
        }.Open();
        var objects = await target.ListAsync("", Cancellation);
        foreach (var (index, stored) in objects.Index())
        {
            if (index % 3 != 0)
                await target.PutAsync(stored.Name, Encoding.UTF8.GetBytes("ransom"), Cancellation);
            if (index % 3 != 1)
                await target.DeleteAsync(stored.Name, Cancellation);
        }
        await AssertVersionsCannotBeRemovedAsync(url);

        await using var cluster = LoopbackCluster.Create(Product.Store, 1);
        var restore = CommandsOf("Restore after an attack")
            .Replace("https://minio.example.com", url.ToString(), StringComparison.Ordinal)
            .Replace(
                "--data-dir restored",
                $"--data-dir {cluster[0].DataDirectory} --name {cluster[0].Name}"
                    + $" --initial-cluster-token {cluster.Token} --initial-cluster {cluster.InitialCluster}"
                    + $" --initial-advertise-peer-urls {cluster[0].PeerUrl}",
                StringComparison.Ordinal
            );
        var current = AsOf()
            .Replace(restore[restore.IndexOf("store snapshot restore", StringComparison.Ordinal)..], "");
        var suggestion = AsOf().Match((await RunAsync(current)).Error);
        Assert.True(suggestion.Success, "the error names a time at which the backups existed");
        // Without the overwritten objects, the location looks like a new one.
        foreach (var stored in await target.ListAsync("", Cancellation))
            await target.DeleteAsync(stored.Name, Cancellation);
        var check = await RunAsync($"{current.TrimEnd()} --existing-backups fail");
        Assert.Contains("older versions exist", check.Error, StringComparison.Ordinal);
        (await RunAsync(AsOf().Replace(restore, suggestion.Value))).Succeeded();

        cluster[0].Start();
        await cluster.WaitUntilReadyAsync(Cancellation);
        var read = await Etcdctl.RunAsync("3.5", cluster[0].Endpoint, ["get", "greeting", "--print-value-only"]);
        Assert.Equal("latest\n", read.Succeeded().Output);
    }

    async Task BackUpAsync(Uri url)
    {
        var key = Path.Combine(directory.FullName, "key");
        await File.WriteAllTextAsync(key, KeyFiles.Secret, Cancellation);
        await using var member = await MemberProcess.StartSingleAsync();
        await using var agent = new BackupAgent(
            member,
            location: null,
            "--location=s3://store-backups/orders",
            $"--s3-endpoint={url}",
            "--s3-path-style",
            $"--s3-credentials-dir={Credentials}",
            $"--encryption-key-file={key}"
        );
        foreach (var (revision, value) in new[] { (2, "first"), (3, "latest") })
        {
            (await Etcdctl.RunAsync("3.5", member.Endpoint, ["put", "greeting", value])).Succeeded();
            await agent.WaitUntilBackedUpAsync(revision);
        }
        // The suggested time is a whole second, which must pass before the attack to include the last backup.
        await Task.Delay(TimeSpan.FromSeconds(1), Cancellation);
    }

    /// <summary>The policy stops the agent's user, and the lock stops even the administrator.</summary>
    async Task AssertVersionsCannotBeRemovedAsync(Uri url)
    {
        var secret = await File.ReadAllTextAsync(Path.Combine(Credentials, "secret-access-key"), Cancellation);
        foreach (
            var (user, key, isLocked) in new[] { ("store-agent", secret.Trim(), false), ("test", "testsecret", true) }
        )
        {
            using var client = new AmazonS3Client(
                new BasicAWSCredentials(user, key),
                new AmazonS3Config { ServiceURL = url.ToString(), ForcePathStyle = true }
            );
            var versions = await client.ListVersionsAsync("store-backups", Cancellation);
            var version = versions.Versions.First(version => version.IsDeleteMarker is not true);
            var refusal = await Assert.ThrowsAsync<AmazonS3Exception>(() =>
                client.DeleteObjectAsync("store-backups", version.Key, version.VersionId, Cancellation)
            );
            var failure = S3Errors.FailureOf(refusal, new("store-backups", ""), new(url, caFile: null, caAdvice: ""))!;
            Assert.Equal((BackupFailure.Denied, isLocked), (failure.Kind, failure.IsLocked));
        }
    }

    static string CommandsOf(string heading) =>
        File.ReadAllText(Repository.At("store/docs/backup-targets.md")).Split($"### {heading}\n")[1].Split("```\n")[1];

    async Task<ShellResult> RunAsync(string commands) =>
        await Shell.RunAsync(
            "bash",
            ["-euc", $"cd {directory.FullName}\nstore() {{ {Binaries.Store} \"$@\"; }}\n{commands}"],
            new Dictionary<string, string>(StringComparer.Ordinal)
            {
                ["PATH"] = $"{await minio.ProgramsAsync()}:{Environment.GetEnvironmentVariable("PATH")}",
                ["MC_CONFIG_DIR"] = Path.Combine(directory.FullName, "mc"),
                ["MC_HOST_minio"] = $"http://test:testsecret@{(await minio.UrlAsync()).Authority}",
            },
            TimeSpan.FromMinutes(2),
            cancellationToken: Cancellation
        );

    [GeneratedRegex(@"--location-as-of \S+Z", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex AsOf();
}
