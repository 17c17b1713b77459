using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Time.Testing;
using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Targets;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>
/// Tests backups that are encrypted with a public key. An attacker who compromises an agent obtains
/// its files and its credentials. The server's BackupRoleTests cover what those credentials permit.
/// </summary>
public sealed class PublicKeyTests : IDisposable
{
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("public-key-");

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => directory.Delete(recursive: true);

    [Fact]
    public async Task Backups_can_be_read_with_the_private_key_but_not_with_the_key_file_of_an_agent()
    {
        using var backups = await CreateBackupsAsync();
        var stolen = BackupKey.TryParse(KeyFiles.Pair.AgentFile)!;
        foreach (var revision in new[] { 2, 3 })
        {
            var target = new RecoveryTarget.Revision(revision);
            Assert.Equal($"a={revision - 1}", (await backups.RestoreAsync(target, Cancellation)).Dump());
            var rejected = await Assert.ThrowsAsync<BackupException>(() =>
                backups.RestoreAsync(target, stolen, Cancellation)
            );
            Assert.Contains("no private key", rejected.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_wrong_private_key_is_rejected_and_the_error_names_both_keys()
    {
        using var backups = await CreateBackupsAsync();
        var other = BackupKey.TryParse(KeyFiles.CreatePair().OwnerFile)!;
        var rejected = await Assert.ThrowsAsync<BackupException>(() =>
            backups.RestoreAsync(new RecoveryTarget.Latest(), other, Cancellation)
        );
        var wanted = BackupKey.TryParse(KeyFiles.Pair.AgentFile)!.DataKeys.Recipient;
        Assert.Contains($"public key {wanted}", rejected.Message, StringComparison.Ordinal);
        Assert.Contains("private key for", rejected.Message, StringComparison.Ordinal);
    }

    /// <summary>An attacker who reads the memory of the process must find only recently used data keys.</summary>
    [Fact]
    public void An_agent_evicts_expired_data_keys_from_memory()
    {
        var time = new FakeTimeProvider();
        var keys = BackupKey.TryParse(KeyFiles.Pair.AgentFile, time)!.DataKeys;
        var first = keys.ForWriting();
        var manifest = TestManifests.Full(7) with { DataKeys = [first.Wrapped!] };
        keys.Cache(first);
        Assert.Same(first, keys.ForWriting());
        Assert.True(keys.CanDecrypt(manifest, manifest.Contents[0]));
        // A merge that has already started can still finish.
        time.Advance(TimeSpan.FromMinutes(50));
        keys.EvictExpired();
        Assert.False(keys.CanDecrypt(manifest, manifest.Contents[0]));
        Assert.Same(first, keys.GetKey(manifest, manifest.Contents[0]));
        time.Advance(TimeSpan.FromMinutes(10));
        keys.EvictExpired();
        Assert.Throws<BackupException>(() => keys.GetKey(manifest, manifest.Contents[0]));
        Assert.NotEqual(first.Bytes, keys.ForWriting().Bytes);
    }

    /// <summary>
    /// The public key is not secret, and an attacker with the bucket's credentials can write to the bucket.
    /// </summary>
    [Fact]
    public async Task A_manifest_cannot_be_forged_with_only_the_public_key()
    {
        var target = new MemoryTarget();
        using var backups = await CreateBackupsAsync(target);
        var forger = BackupKey.TryParse(
            Encoding.ASCII.GetBytes(
                Encoding
                    .ASCII.GetString(KeyFiles.Pair.AgentFile)
                    .Replace(
                        KeyFiles.Secret,
                        Convert.ToHexString(RandomNumberGenerator.GetBytes(32)),
                        StringComparison.Ordinal
                    )
            )
        );
        var (name, content) = target.Objects.Last(stored => BackupName.IsManifest(stored.Key));
        var json = SignedJson.Read(content).Json.TrimEnd('\n');
        foreach (var key in new[] { null, forger })
        {
            target.Objects[name] = SignedJson.Write(json, key);
            var read = await new BackupCatalog(target, BackupKey.TryParse(KeyFiles.Pair.OwnerFile)).ReadAsync(
                "",
                Cancellation
            );
            Assert.Contains(name, Assert.Single(read.Unusable).Message, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("""{"dataKeys":[]}""")]
    [InlineData("""{"dataKeys":[null]}""")]
    [InlineData("""{"dataKeys":[{"id":null,"recipient":"","bytes":""}]}""")]
    [InlineData("""{"packed":[{"id":"20261127T203400Z-1f2e3d4c","to":1,"firstPart":0,"partCount":1,"dataKey":"x"}]}""")]
    public void A_manifest_with_invalid_data_keys_is_rejected(string change)
    {
        var key = BackupKey.TryParse(KeyFiles.Pair.OwnerFile);
        var manifest = JsonNode
            .Parse(SignedJson.Read(ManifestSerializer.Write(TestManifests.Full(7), key)).Json)!
            .AsObject();
        foreach (var (field, value) in JsonNode.Parse(change)!.AsObject())
            manifest[field] = value?.DeepClone();
        Assert.Throws<BackupException>(() =>
            ManifestSerializer.Read("m", SignedJson.Write(manifest.ToJsonString(), key), key)
        );
    }

    /// <summary>
    /// The key file keeps its existing secret when it is migrated from a symmetric key to a key pair, so earlier
    /// backups remain readable.
    /// </summary>
    [Fact]
    public async Task Existing_backups_remain_usable_after_a_public_key_is_added()
    {
        var target = new MemoryTarget();
        using (var before = new BackedUpMachine(KeyFiles.Symmetric, target))
        {
            before.Machine.Put("a", "1");
            await before.TakeFullAsync(Cancellation);
        }
        using var after = new BackedUpMachine(KeyFiles.Pair, target);
        after.Advance(TimeSpan.FromMinutes(1));
        after.Machine.Put("a", "1");
        after.Machine.Put("a", "2");
        Assert.False((await after.TakeNextAsync(Cancellation)).IsFull);
        Assert.Equal("a=2", (await after.RestoreAsync(new RecoveryTarget.Latest(), Cancellation)).Dump());
        Assert.Equal("a=1", (await after.RestoreAsync(new RecoveryTarget.Revision(2), Cancellation)).Dump());
    }

    /// <summary>
    /// The administrator restores with the original key file, but the agents have since switched to a different key.
    /// </summary>
    [Fact]
    public async Task An_outdated_key_file_does_not_silently_restore_an_older_state()
    {
        var target = new MemoryTarget();
        using (var before = new BackedUpMachine(KeyFiles.Symmetric, target))
        {
            before.Machine.Put("a", "1");
            await before.TakeFullAsync(Cancellation);
        }
        var line = Encoding.ASCII.GetBytes(Convert.ToHexString(RandomNumberGenerator.GetBytes(32)));
        using var after = new BackedUpMachine(new KeyFiles(line, line), target);
        after.Advance(TimeSpan.FromMinutes(1));
        after.Machine.Put("a", "1");
        after.Machine.Put("a", "2");
        await after.TakeFullAsync(Cancellation);
        Assert.Equal("a=2", (await after.RestoreAsync(new RecoveryTarget.Latest(), Cancellation)).Dump());

        var former = BackupKey.TryParse(KeyFiles.Symmetric.OwnerFile);
        foreach (var wanted in new RecoveryTarget[] { new RecoveryTarget.Latest(), new RecoveryTarget.Time(after.Now) })
        {
            var rejected = await Assert.ThrowsAsync<BackupException>(() =>
                after.RestoreAsync(wanted, former, Cancellation)
            );
            Assert.Contains("--encryption-key-file contains key", rejected.Message, StringComparison.Ordinal);
            Assert.EndsWith("specify revision 2", rejected.Message, StringComparison.Ordinal);
        }
        foreach (
            var older in new RecoveryTarget[]
            {
                new RecoveryTarget.Revision(2),
                new RecoveryTarget.Time(after.Now.AddSeconds(-30)),
            }
        )
            Assert.Equal("a=1", (await after.RestoreAsync(older, former, Cancellation)).Dump());
    }

    /// <summary>
    /// A restarted agent cannot decrypt earlier backups, so it merges them by packing them together unchanged.
    /// </summary>
    [Theory]
    [InlineData(Layout.Files)]
    [InlineData(Layout.Log)]
    [Tier2]
    public async Task Incremental_backups_are_still_merged_after_the_agent_restarts(Layout layout)
    {
        using var backups = new BackedUpMachine(KeyFiles.Pair, new MemoryTarget()) { Layout = layout };
        backups.Machine.Put("a", "0");
        await backups.TakeFullAsync(Cancellation);
        for (var i = 1; i <= 3 * MergePolicy.RunLength; i++)
        {
            backups.Machine.Put("a", $"{i}");
            await backups.TakeNextAsync(Cancellation);
            if (i == MergePolicy.RunLength + 5)
                backups.Connect(backups.Target);
            await backups.MergeAsync(Cancellation);
        }
        var incrementals = (await backups.Catalog.ReadAsync("", Cancellation)).Backups.Where(backup => !backup.IsFull);
        Assert.Equal(
            [1, 32, 1],
            incrementals.OrderBy(incremental => incremental.To).Select(incremental => incremental.Contents.Length)
        );
        foreach (var at in new[] { 5, 40, 70, 96 })
            Assert.Equal(
                $"a={at}",
                (await backups.RestoreAsync(new RecoveryTarget.Revision(at + 2), Cancellation)).Dump()
            );
    }

    public static TheoryData<string, string> InvalidKeyFiles =>
        new()
        {
            { "PUBLIC", "exactly one line" },
            { "PRIVATE", "exactly one line" },
            { "LINE LINE PUBLIC", "exactly one line" },
            { "LINE EC", "RSA key of at least 2048 bits; generate one with: openssl genpkey" },
            { "LINE SMALL", "2048 bits" },
            { "LINE DAMAGED", "2048 bits" },
            { "LINE PASSPHRASE", "passphrase" },
            { "LINE PRIVATE", "-pubout" },
            { "ZEROS PUBLIC", "easy to guess" },
            { "", "32 bytes" },
        };

    [Theory]
    [MemberData(nameof(InvalidKeyFiles))]
    [Tier2]
    public void An_invalid_or_incomplete_key_file_is_rejected_with_the_reason(string parts, string expected)
    {
        using var rsa = RSA.Create(2048);
        using var small = RSA.Create(1024);
        using var curve = ECDsa.Create();
        var passphrase = new PbeParameters(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1000);
        var file = Path.Combine(directory.FullName, "key");
        File.WriteAllLines(
            file,
            parts
                .Split(' ')
                .Select(part =>
                    part switch
                    {
                        "LINE" => KeyFiles.Secret,
                        "ZEROS" => new string('0', 64),
                        "PUBLIC" => rsa.ExportSubjectPublicKeyInfoPem(),
                        "PRIVATE" => rsa.ExportPkcs8PrivateKeyPem(),
                        "EC" => curve.ExportSubjectPublicKeyInfoPem(),
                        "SMALL" => small.ExportSubjectPublicKeyInfoPem(),
                        "DAMAGED" => rsa.ExportSubjectPublicKeyInfoPem()
                            .Replace("MII", "MIA", StringComparison.Ordinal),
                        "PASSPHRASE" => rsa.ExportEncryptedPkcs8PrivateKeyPem("secret", passphrase),
                        _ => "",
                    }
                )
        );
        var rejected = Assert.Throws<BackupException>(() => BackupKey.ReadForWriting(file));
        Assert.Equal(BackupFailure.Misconfigured, rejected.Failure);
        Assert.StartsWith(file, rejected.Message, StringComparison.Ordinal);
        Assert.Contains(expected, rejected.Message, StringComparison.Ordinal);
    }

    /// <summary>Creates a full backup at revision 2 and one incremental backup.</summary>
    static async Task<BackedUpMachine> CreateBackupsAsync(IBackupTarget? target = null)
    {
        var backups = new BackedUpMachine(KeyFiles.Pair, target);
        backups.Machine.Put("a", "1");
        await backups.TakeFullAsync(Cancellation);
        backups.Machine.Put("a", "2");
        await backups.TakeNextAsync(Cancellation);
        return backups;
    }
}
