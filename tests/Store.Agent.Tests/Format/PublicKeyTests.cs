using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Time.Testing;
using Store.Agent.Catalog;
using Store.Agent.Format;
using Store.Agent.Targets;
using Xunit;

namespace Store.Agent.Tests;

/// <summary>
/// O16: backups for a public key. Who takes over an agent has its files and its login; what the login is good for is in
/// BackupRoleTests of the server.
/// </summary>
public sealed class PublicKeyTests : IDisposable
{
    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("public-key-");

    static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose() => folder.Delete(recursive: true);

    [Fact]
    public async Task The_thief_of_an_agents_files_reads_no_backup_and_the_owner_of_the_private_key_does()
    {
        using var backups = await TakenAsync();
        var stolen = BackupKey.Of(KeyFiles.Pair.OfAgents)!;
        foreach (var revision in new[] { 2, 3 })
        {
            var target = new RecoveryTarget.Revision(revision);
            Assert.Equal($"a={revision - 1}", (await backups.RestoreAsync(target, Stop)).Dump());
            var refused = await Assert.ThrowsAsync<BackupException>(() => backups.RestoreAsync(target, stolen, Stop));
            Assert.Contains("holds no private key; give the file", refused.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Another_private_key_is_refused_and_both_are_named()
    {
        using var backups = await TakenAsync();
        var other = BackupKey.Of(KeyFiles.Make().OfOwner)!;
        var refused = await Assert.ThrowsAsync<BackupException>(() =>
            backups.RestoreAsync(new RecoveryTarget.Latest(), other, Stop)
        );
        var wanted = BackupKey.Of(KeyFiles.Pair.OfAgents)!.DataKeys.Recipient;
        Assert.Contains($"is encrypted for public key {wanted}", refused.Message, StringComparison.Ordinal);
        Assert.Contains("holds the private key of", refused.Message, StringComparison.Ordinal);
    }

    /// <summary>Somebody reads the process's memory: there is the key of the last hours, and no other.</summary>
    [Fact]
    public void An_agent_forgets_what_it_has_encrypted_with()
    {
        var time = new FakeTimeProvider();
        var keys = BackupKey.Of(KeyFiles.Pair.OfAgents, time)!.DataKeys;
        var first = keys.ForWriting();
        var manifest = ManifestOf.Full(7) with { DataKeys = [first.Wrapped!] };
        keys.Remember(first);
        Assert.Same(first, keys.ForWriting());
        Assert.True(keys.Open(manifest, manifest.Contents[0]));
        // A merge that has begun can end.
        time.Advance(TimeSpan.FromMinutes(50));
        keys.Forget();
        Assert.False(keys.Open(manifest, manifest.Contents[0]));
        Assert.Same(first, keys.Of(manifest, manifest.Contents[0]));
        time.Advance(TimeSpan.FromMinutes(10));
        keys.Forget();
        Assert.Throws<BackupException>(() => keys.Of(manifest, manifest.Contents[0]));
        Assert.NotEqual(first.Bytes, keys.ForWriting().Bytes);
    }

    /// <summary>The public key is no secret, and the thief of a bucket's credentials can write there.</summary>
    [Fact]
    public async Task Who_knows_the_public_key_alone_forges_no_manifest()
    {
        var target = new MemoryTarget();
        using var backups = await TakenAsync(target);
        var forger = BackupKey.Of(
            Encoding.ASCII.GetBytes(
                Encoding
                    .ASCII.GetString(KeyFiles.Pair.OfAgents)
                    .Replace(
                        KeyFiles.Line,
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
            var read = await new BackupCatalog(target, BackupKey.Of(KeyFiles.Pair.OfOwner)).ReadAsync("", Stop);
            Assert.Contains(name, Assert.Single(read.Unusable).Message, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("""{"dataKeys":[]}""")]
    [InlineData("""{"dataKeys":[null]}""")]
    [InlineData("""{"dataKeys":[{"id":null,"recipient":"","bytes":""}]}""")]
    [InlineData("""{"packed":[{"id":"20261127T203400Z-1f2e3d4c","to":1,"firstPart":0,"partCount":1,"dataKey":"x"}]}""")]
    public void A_manifest_whose_keys_make_no_sense_is_none(string change)
    {
        var key = BackupKey.Of(KeyFiles.Pair.OfOwner);
        var manifest = JsonNode
            .Parse(SignedJson.Read(ManifestSerializer.Write(ManifestOf.Full(7), key)).Json)!
            .AsObject();
        foreach (var (field, value) in JsonNode.Parse(change)!.AsObject())
            manifest[field] = value?.DeepClone();
        Assert.Throws<BackupException>(() =>
            ManifestSerializer.Read("m", SignedJson.Write(manifest.ToJsonString(), key), key)
        );
    }

    /// <summary>From one key to a pair: the line stays, and nothing that was backed up is lost.</summary>
    [Fact]
    public async Task Backups_from_before_there_was_a_public_key_stay_in_use()
    {
        var target = new MemoryTarget();
        using (var before = new BackedUpMachine(KeyFiles.Symmetric, target))
        {
            before.Machine.Put("a", "1");
            await before.TakeFullAsync(Stop);
        }
        using var after = new BackedUpMachine(KeyFiles.Pair, target);
        after.Advance(TimeSpan.FromMinutes(1));
        after.Machine.Put("a", "1");
        after.Machine.Put("a", "2");
        Assert.False((await after.TakeNextAsync(Stop)).IsFull);
        Assert.Equal("a=2", (await after.RestoreAsync(new RecoveryTarget.Latest(), Stop)).Dump());
        Assert.Equal("a=1", (await after.RestoreAsync(new RecoveryTarget.Revision(2), Stop)).Dump());
    }

    /// <summary>The file in the safe is the first one, and the agents have had another since.</summary>
    [Fact]
    public async Task A_key_file_of_before_brings_no_older_state_in_place_of_the_latest()
    {
        var target = new MemoryTarget();
        using (var before = new BackedUpMachine(KeyFiles.Symmetric, target))
        {
            before.Machine.Put("a", "1");
            await before.TakeFullAsync(Stop);
        }
        var line = Encoding.ASCII.GetBytes(Convert.ToHexString(RandomNumberGenerator.GetBytes(32)));
        using var after = new BackedUpMachine(new KeyFiles(line, line), target);
        after.Advance(TimeSpan.FromMinutes(1));
        after.Machine.Put("a", "1");
        after.Machine.Put("a", "2");
        await after.TakeFullAsync(Stop);
        Assert.Equal("a=2", (await after.RestoreAsync(new RecoveryTarget.Latest(), Stop)).Dump());

        var former = BackupKey.Of(KeyFiles.Symmetric.OfOwner);
        foreach (var wanted in new RecoveryTarget[] { new RecoveryTarget.Latest(), new RecoveryTarget.Time(after.Now) })
        {
            var refused = await Assert.ThrowsAsync<BackupException>(() => after.RestoreAsync(wanted, former, Stop));
            Assert.Contains("give the file that it was made with", refused.Message, StringComparison.Ordinal);
            Assert.EndsWith("ask for revision 2", refused.Message, StringComparison.Ordinal);
        }
        foreach (
            var older in new RecoveryTarget[]
            {
                new RecoveryTarget.Revision(2),
                new RecoveryTarget.Time(after.Now.AddSeconds(-30)),
            }
        )
            Assert.Equal("a=1", (await after.RestoreAsync(older, former, Stop)).Dump());
    }

    /// <summary>What a restarted agent cannot decrypt it puts together as it is.</summary>
    [Fact]
    public async Task Deltas_of_an_agent_that_was_restarted_are_merged_all_the_same()
    {
        using var backups = new BackedUpMachine(KeyFiles.Pair, new MemoryTarget());
        backups.Machine.Put("a", "0");
        await backups.TakeFullAsync(Stop);
        for (var i = 1; i <= 3 * MergePolicy.RunLength; i++)
        {
            backups.Machine.Put("a", $"{i}");
            await backups.TakeNextAsync(Stop);
            if (i == MergePolicy.RunLength + 5)
                backups.Connect(backups.Target);
            await backups.MergeAsync(Stop);
        }
        var deltas = (await backups.Catalog.ReadAsync("", Stop)).Backups.Where(backup => !backup.IsFull);
        Assert.Equal([1, 32, 1], deltas.OrderBy(delta => delta.To).Select(delta => delta.Contents.Length));
        foreach (var at in new[] { 5, 40, 70, 96 })
            Assert.Equal($"a={at}", (await backups.RestoreAsync(new RecoveryTarget.Revision(at + 2), Stop)).Dump());
    }

    public static TheoryData<string, string> WrongFiles =>
        new()
        {
            { "PUBLIC", "beside the RSA key it must have one line that openssl rand -hex 32 prints" },
            { "PRIVATE", "beside the RSA key it must have one line" },
            { "LINE LINE PUBLIC", "beside the RSA key it must have one line" },
            { "LINE EC", "no RSA key of 2048 bits or more; make one with: openssl genpkey" },
            { "LINE SMALL", "no RSA key of 2048 bits or more" },
            { "LINE DAMAGED", "no RSA key of 2048 bits or more" },
            { "LINE PASSPHRASE", "has a passphrase" },
            { "LINE PRIVATE", "it has the private key, which is for restoring alone" },
            { "ZEROS PUBLIC", "anybody could guess" },
            { "", "an encryption key is 32 bytes" },
        };

    [Theory]
    [MemberData(nameof(WrongFiles))]
    public void A_wrong_or_half_key_file_is_refused_with_what_it_lacks(string parts, string words)
    {
        using var rsa = RSA.Create(2048);
        using var small = RSA.Create(1024);
        using var curve = ECDsa.Create();
        var passphrase = new PbeParameters(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1000);
        var file = Path.Combine(folder.FullName, "key");
        File.WriteAllLines(
            file,
            parts
                .Split(' ')
                .Select(part =>
                    part switch
                    {
                        "LINE" => KeyFiles.Line,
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
        var refused = Assert.Throws<BackupException>(() => BackupKey.ReadForWriting(file));
        Assert.Equal(BackupFailure.Misconfigured, refused.Failure);
        Assert.StartsWith(file, refused.Message, StringComparison.Ordinal);
        Assert.Contains(words, refused.Message, StringComparison.Ordinal);
    }

    /// <summary>A full backup of revision 2, and a delta.</summary>
    static async Task<BackedUpMachine> TakenAsync(IBackupTarget? target = null)
    {
        var backups = new BackedUpMachine(KeyFiles.Pair, target);
        backups.Machine.Put("a", "1");
        await backups.TakeFullAsync(Stop);
        backups.Machine.Put("a", "2");
        await backups.TakeNextAsync(Stop);
        return backups;
    }
}
