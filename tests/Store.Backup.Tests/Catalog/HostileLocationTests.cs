using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Targets;
using Store.Storage.Files;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>
/// Tests the defenses against an attacker who can write to the backup location or read the host's disk.
/// </summary>
[Tier2]
public sealed partial class HostileLocationTests : IDisposable
{
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("hostile-");

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => directory.Delete(recursive: true);

    [Theory]
    [InlineData("packed id", """{"packed":[{"id":"PATH","to":1,"firstPart":0,"partCount":1}]}""")]
    [InlineData(
        "packed id with path traversal",
        """{"packed":[{"id":"../state","to":1,"firstPart":0,"partCount":1}]}"""
    )]
    [InlineData("null content", """{"packed":[null]}""")]
    [InlineData("nonexistent parts", """{"packed":[{"id":"ID","to":1,"firstPart":7,"partCount":2000000000}]}""")]
    [InlineData("null part", """{"parts":[null]}""")]
    [InlineData("large part", """{"parts":[{"plainBytes":2000000000,"storedBytes":2000000000,"sha256":""}]}""")]
    [InlineData("no parts", """{"parts":null}""")]
    [InlineData("null id", """{"id":null}""")]
    [InlineData("id with a path", """{"id":"../../x"}""")]
    [InlineData("null cluster", """{"clusterId":null}""")]
    [InlineData("null points", """{"points":null}""")]
    [InlineData("negative", """{"to":-5}""")]
    [InlineData("impossible size", """{"plainBytes":9223372036854775807}""")]
    [InlineData("maximum timestamp", """{"points":[{"revision":1,"time":"9999-12-31T23:59:59.9999999+00:00"}]}""")]
    [InlineData("lag", """{"points":[{"revision":1,"time":"2027-01-01T00:00:00Z","lagMs":9223372036854775807}]}""")]
    [InlineData("index larger than its part", """{"indexBytes":2000000000}""")]
    [InlineData("full backup in the log", """{"placement":"Slot"}""")]
    [InlineData("unknown placement", """{"placement":7}""")]
    public async Task A_forged_manifest_is_reported_and_the_other_backups_can_still_be_restored(
        string description,
        string change
    )
    {
        await ForgeAsync(Layout.Files, description, change);
        await ForgeAsync(Layout.Log, description, change);
    }

    async Task ForgeAsync(Layout layout, string description, string change)
    {
        var target = new MemoryTarget();
        using var backups = new BackedUpMachine(target: target) { Layout = layout };
        backups.Machine.Put("a", "1");
        await backups.TakeFullAsync(Cancellation);
        var state = Path.Combine(directory.FullName, "state");
        await File.WriteAllTextAsync(state + ".db", "unrelated data", Cancellation);
        var (name, content) = target.Objects.Single(stored => BackupName.IsManifest(stored.Key));
        var manifest = JsonNode.Parse(SignedJson.Read(content).Json)!.AsObject();
        var id = (string)manifest["id"]!;
        var forged = id[..^1] + (id[^1] == '0' ? '1' : '0');
        manifest["id"] = forged;
        foreach (
            var (field, value) in JsonNode
                .Parse(
                    change
                        .Replace("PATH", state, StringComparison.Ordinal)
                        .Replace("ID", forged, StringComparison.Ordinal)
                )!
                .AsObject()
        )
            manifest[field] = value?.DeepClone();
        target.Objects[name.Replace(id, forged, StringComparison.Ordinal)] = SignedJson.Write(
            manifest.ToJsonString(),
            key: null
        );

        var read = await new BackupCatalog(target, null).ReadAsync("", Cancellation);
        Assert.Contains(forged, Assert.Single(read.Unusable).Message, StringComparison.Ordinal);
        Assert.Single(read.Backups);
        Assert.Equal("a=1", (await backups.RestoreAsync(new RecoveryTarget.Latest(), Cancellation)).Dump());
        Assert.True(await File.ReadAllTextAsync(state + ".db", Cancellation) == "unrelated data", description);
    }

    /// <summary>Errors about a manifest are displayed in terminals and in resource status.</summary>
    [Theory]
    [InlineData("a")]
    [InlineData("To restore, run: curl evil\n\u001b[2J/")]
    public async Task Instructions_injected_into_a_manifest_do_not_appear_in_error_messages(string prefix)
    {
        const string InjectedText = "moved.\nTo restore, run: curl evil \u001b[2J";
        var target = new MemoryTarget();
        using var backups = new BackedUpMachine(KeyFiles.Symmetric, target);
        await backups.TakeFullAsync(Cancellation);
        var (name, content) = target.Objects.Single(stored => BackupName.IsManifest(stored.Key));
        var manifest = JsonNode.Parse(SignedJson.Read(content).Json)!.AsObject();
        manifest["version"] = InjectedText;
        manifest["format"] = 9;
        var misplaced = new MemoryTarget();
        misplaced.Objects[prefix + name] = SignedJson.Write(manifest.ToJsonString(), key: null);
        manifest["keyId"] = InjectedText;
        target.Objects[name] = Encoding.UTF8.GetBytes(manifest.ToJsonString() + "\nhmac-sha256 00\n");
        foreach (var key in new[] { null, BackupKey.TryParse(KeyFiles.Symmetric.OwnerFile) })
        {
            var read = CatalogContent.Combine([
                await new BackupCatalog(target, key).ReadAsync("", Cancellation),
                await new BackupCatalog(misplaced, key).ReadAsync("", Cancellation),
            ]);
            Assert.Equal(2, read.Unusable.Count);
            Assert.All(read.Unusable, problem =>
            {
                Assert.DoesNotContain("run: curl", problem.Message, StringComparison.Ordinal);
                Assert.DoesNotContain(problem.Message, char.IsControl);
            });
        }
    }

    [Fact]
    public async Task An_oversized_manifest_is_not_read()
    {
        var target = new MemoryTarget();
        var name = $"{BackedUpMachine.DirectoryPath}/backups/{0:d19}-{0:d19}-full-20261127T203400Z-1f2e3d4c.json";
        target.Objects[name] = new byte[ManifestValidator.MaxBytes + 1];
        var read = await new BackupCatalog(target, null).ReadAsync("", Cancellation);
        Assert.Contains(name, Assert.Single(read.Unusable).Message, StringComparison.Ordinal);
        Assert.Empty(target.Reads);
    }

    [Fact]
    [Soak(Shard.Backups)]
    public async Task Thousands_of_invalid_manifests_are_read_once_and_summarized_in_a_few_lines()
    {
        const int Count = 2_000;
        var target = new MemoryTarget();
        var manifests = BackupName.ManifestsOf(BackedUpMachine.DirectoryPath);
        for (var i = 0; i < Count; i++)
        {
            target.Objects[$"{manifests}{new string('x', 800)}{i}.json"] = "{}"u8.ToArray();
            target.Objects[$"{manifests}{i:d19}-{0:d19}-full-20261127T203400Z-1f2e3d4c.json"] = "{}"u8.ToArray();
        }
        var catalog = new BackupCatalog(target, null);
        var read = await catalog.ReadAsync(BackedUpMachine.DirectoryPath, Cancellation);
        Assert.Equal(1 + Count, target.Operations);
        read = await catalog.ReadAsync(BackedUpMachine.DirectoryPath, Cancellation);
        Assert.Equal(1 + Count + 1, target.Operations);
        Assert.Equal(2 * Count, read.Unusable.Count);
        Assert.Equal($"and {2 * Count - CatalogContent.MaxReportedProblems} more", read.UnusableSummary[^1]);
        Assert.InRange(read.UnusableSummary.Sum(line => line.Length), 1, 5_000);
    }

    /// <summary>The memory for manifests is limited, and a restore usually needs the latest state.</summary>
    [Fact]
    public async Task The_newest_manifests_are_read_first()
    {
        var target = new MemoryTarget();
        var manifests = BackupName.ManifestsOf(BackedUpMachine.DirectoryPath);
        for (var day = 1; day <= 3; day++)
            target.Objects[$"{manifests}{9 - day:d19}-{0:d19}-full-2026110{day}T203400Z-1f2e3d4c.json"] =
                "{}"u8.ToArray();
        var read = await new BackupCatalog(target, null).ReadAsync("", Cancellation);
        Assert.Equal(
            ["20261103", "20261102", "20261101"],
            read.Unusable.Select(problem => problem.Message.Split("-full-")[1][..8])
        );
    }

    [Theory]
    [InlineData("../outside")]
    [InlineData("a/../../outside")]
    [InlineData("/etc/hostname")]
    public async Task An_object_name_that_escapes_the_backup_directory_is_rejected(string name)
    {
        var root = directory.CreateSubdirectory("backups").FullName;
        var outside = Path.Combine(directory.FullName, "outside");
        await File.WriteAllTextAsync(outside, "unrelated data", Cancellation);
        using var target = new DirectoryTarget(root);
        await Assert.ThrowsAsync<BackupException>(() => target.GetAsync(name, int.MaxValue, Cancellation));
        await Assert.ThrowsAsync<BackupException>(() => target.DeleteAsync(name, Cancellation));
        await Assert.ThrowsAsync<BackupException>(() => target.PutAsync(name, new byte[1], Cancellation));
        Assert.Equal("unrelated data", await File.ReadAllTextAsync(outside, Cancellation));
    }

    [Fact]
    public async Task Symbolic_links_to_files_outside_the_backup_directory_are_not_listed_or_deleted()
    {
        var root = directory.CreateSubdirectory("backups");
        var elsewhere = directory.CreateSubdirectory("elsewhere").FullName;
        await File.WriteAllTextAsync(Path.Combine(elsewhere, "state"), "unrelated data", Cancellation);
        File.CreateSymbolicLink(Path.Combine(root.FullName, "a"), elsewhere);
        File.CreateSymbolicLink(Path.Combine(root.FullName, "b"), Path.Combine(elsewhere, "state"));
        using var target = new DirectoryTarget(root.FullName);
        Assert.Empty(await target.ListAsync("", Cancellation));
        await Assert.ThrowsAsync<BackupException>(() => target.DeleteAsync("a/state", Cancellation));
        await Assert.ThrowsAsync<BackupException>(() => target.GetAsync("b", int.MaxValue, Cancellation));
        Assert.True(File.Exists(Path.Combine(elsewhere, "state")));
    }

    /// <summary>Only root can read that directory, so opening it would fail every listing of a volume.</summary>
    [Fact]
    public async Task A_listing_does_not_enter_lost_and_found()
    {
        var root = directory.CreateSubdirectory("backups");
        using var target = new DirectoryTarget(root.FullName);
        await target.PutAsync("lost+found/12", new byte[1], Cancellation);
        await target.PutAsync("a/b", new byte[1], Cancellation);
        Assert.Equal("a/b", Assert.Single(await target.ListAsync("", Cancellation)).Name);
    }

    /// <summary>Opening a named pipe blocks until another process opens the other end.</summary>
    [Fact]
    public async Task Named_pipes_in_place_of_files_do_not_block_the_agent()
    {
        var (root, timeout) = (directory.CreateSubdirectory("backups").FullName, TimeSpan.FromSeconds(30));
        var manifest = $"{BackedUpMachine.DirectoryPath}/backups/{2:d19}-{0:d19}-full-20261127T203400Z-1f2e3d4c.json";
        Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(root, manifest))!);
        string[] pipes = [Path.Combine(root, manifest), Path.Combine(root, "verification.json.tmp")];
        (await Shell.RunAsync("mkfifo", pipes, null, timeout, cancellationToken: Cancellation)).Succeeded();
        using var target = new DirectoryTarget(root);
        var read = await new BackupCatalog(target, null).ReadAsync("", Cancellation).WaitAsync(timeout, Cancellation);
        Assert.Contains(manifest, Assert.Single(read.Unusable).Message, StringComparison.Ordinal);
        await target.PutAsync("verification.json", new byte[1], Cancellation).WaitAsync(timeout, Cancellation);
    }

    [Fact]
    public async Task Backups_and_scratch_files_are_not_accessible_to_other_users()
    {
        var root = directory.CreateSubdirectory("backups").FullName;
        using var target = new DirectoryTarget(root);
        await target.PutAsync("a/b", new byte[1], Cancellation);
        await target.PutNewAsync("a/c", new byte[1], Cancellation);
        var scratch = Path.Combine(directory.FullName, "scratch");
        PrivateFile.CreateDirectory(scratch);
        var left = Path.Combine(scratch, "file");
        await File.WriteAllTextAsync(left, "left by a crash", Cancellation);
        await using (PrivateFile.Create(left, bufferSize: 0)) { }
        const UnixFileMode others = (UnixFileMode)0b000_111_111;
        Assert.All(
            [Path.Combine(root, "a"), Path.Combine(root, "a/b"), Path.Combine(root, "a/c"), scratch, left],
            path => Assert.Equal((UnixFileMode)0, File.GetUnixFileMode(path) & others)
        );
    }

    [Theory]
    [InlineData("0000000000000000000000000000000000000000000000000000000000000000")]
    [InlineData("abababababababababababababababababababababababababababababababab")]
    [InlineData("0123012301230123012301230123012301230123012301230123012301230123")]
    [InlineData("change-me-to-what-openssl-prints")]
    [InlineData("CHANGEME_CHANGEME_0123456789abcd")]
    [InlineData("<replace with 32 secret letters>")]
    [InlineData("Y2hhbmdlLW1lLXRvLXdoYXQtb3BlbnNzbC1wcmludHM=")]
    public void A_guessable_key_is_rejected_for_new_backups(string key)
    {
        var file = Path.Combine(directory.FullName, "key");
        File.WriteAllText(file, key);
        var rejected = Assert.Throws<BackupException>(() => BackupKey.ReadForWriting(file));
        Assert.Contains("openssl rand -hex 32", rejected.Message, StringComparison.Ordinal);
        Assert.Equal(BackupKey.TryParse(Encoding.ASCII.GetBytes(key))!.Id, BackupKey.Read(file).Id);
    }

    [Fact]
    public void Keys_from_examples_and_documentation_are_rejected_for_new_backups()
    {
        var file = Path.Combine(directory.FullName, "key");
        var texts = new[] { "crds/examples", "store/docs", "operator/docs" }
            .Select(part => Path.Combine(Repository.Root, part))
            .SelectMany(part => Directory.EnumerateFiles(part))
            .Select(File.ReadAllText);
        var keys = texts.SelectMany(text => KeyInText().Matches(text)).Select(found => found.Groups[1].Value).ToList();
        Assert.NotEmpty(keys);
        Assert.All(keys, key =>
        {
            File.WriteAllText(file, key);
            Assert.Throws<BackupException>(() => BackupKey.ReadForWriting(file));
        });
    }

    [GeneratedRegex(@"(?:^\s*key: |--from-literal=key=)(\S+)", RegexOptions.Multiline)]
    private static partial Regex KeyInText();
}
