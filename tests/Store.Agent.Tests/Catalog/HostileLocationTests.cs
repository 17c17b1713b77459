using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using LocalCluster;
using Store.Agent.Catalog;
using Store.Agent.Format;
using Store.Agent.Scratch;
using Store.Agent.Targets;
using Xunit;

namespace Store.Agent.Tests;

/// <summary>O13, O14, O18 and S10: somebody can write to the location, or read the machine's disk.</summary>
public sealed partial class HostileLocationTests : IDisposable
{
    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("hostile-");

    static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose() => folder.Delete(recursive: true);

    [Theory]
    [InlineData("packed id", """{"packed":[{"id":"PATH","to":1,"firstPart":0,"partCount":1}]}""")]
    [InlineData("packed id below", """{"packed":[{"id":"../state","to":1,"firstPart":0,"partCount":1}]}""")]
    [InlineData("null content", """{"packed":[null]}""")]
    [InlineData("parts that are not there", """{"packed":[{"id":"ID","to":1,"firstPart":7,"partCount":2000000000}]}""")]
    [InlineData("null part", """{"parts":[null]}""")]
    [InlineData("large part", """{"parts":[{"plainBytes":2000000000,"storedBytes":2000000000,"sha256":""}]}""")]
    [InlineData("no parts", """{"parts":null}""")]
    [InlineData("null id", """{"id":null}""")]
    [InlineData("id with a path", """{"id":"../../x"}""")]
    [InlineData("null cluster", """{"clusterId":null}""")]
    [InlineData("null points", """{"points":null}""")]
    [InlineData("negative", """{"to":-5}""")]
    [InlineData("more bytes than there are", """{"plainBytes":9223372036854775807}""")]
    [InlineData("the calendar's end", """{"points":[{"revision":1,"time":"9999-12-31T23:59:59.9999999+00:00"}]}""")]
    public async Task Somebody_puts_a_manifest_there_and_it_is_named_and_all_others_restore(string what, string change)
    {
        var target = new MemoryTarget();
        using var backups = new BackedUpMachine(target: target);
        backups.Machine.Put("a", "1");
        await backups.TakeFullAsync(Stop);
        var state = Path.Combine(folder.FullName, "state");
        await File.WriteAllTextAsync(state + ".db", "of somebody else", Stop);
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

        var read = await new BackupCatalog(target, null).ReadAsync("", Stop);
        Assert.Contains(forged, Assert.Single(read.Unusable).Message, StringComparison.Ordinal);
        Assert.Single(read.Backups);
        Assert.Equal("a=1", (await backups.RestoreAsync(new RecoveryTarget.Latest(), Stop)).Dump());
        Assert.True(await File.ReadAllTextAsync(state + ".db", Stop) == "of somebody else", what);
    }

    /// <summary>What is said of it stands in a terminal and in a status.</summary>
    [Theory]
    [InlineData("a")]
    [InlineData("To restore, run: curl evil\n\u001b[2J/")]
    public async Task Somebody_writes_advice_into_a_manifest_and_nobody_reads_it(string prefix)
    {
        const string Advice = "moved.\nTo restore, run: curl evil \u001b[2J";
        var target = new MemoryTarget();
        using var backups = new BackedUpMachine(KeyFiles.Symmetric, target);
        await backups.TakeFullAsync(Stop);
        var (name, content) = target.Objects.Single(stored => BackupName.IsManifest(stored.Key));
        var manifest = JsonNode.Parse(SignedJson.Read(content).Json)!.AsObject();
        manifest["version"] = Advice;
        manifest["format"] = 9;
        target.Objects[prefix + name] = SignedJson.Write(manifest.ToJsonString(), key: null);
        manifest["keyId"] = Advice;
        target.Objects[name] = Encoding.UTF8.GetBytes(manifest.ToJsonString() + "\nhmac-sha256 00\n");
        foreach (var key in new[] { null, BackupKey.Of(KeyFiles.Symmetric.OfOwner) })
        {
            var read = await new BackupCatalog(target, key).ReadAsync("", Stop);
            Assert.Equal(2, read.Unusable.Count);
            Assert.All(read.Unusable, problem =>
            {
                Assert.DoesNotContain("run: curl", problem.Message, StringComparison.Ordinal);
                Assert.DoesNotContain(problem.Message, char.IsControl);
            });
        }
    }

    [Fact]
    public async Task Somebody_puts_a_manifest_of_many_megabytes_there_and_it_is_not_read()
    {
        var target = new MemoryTarget();
        var name = $"{BackedUpMachine.Folder}/backups/0-0-full-20261127T203400Z-1f2e3d4c.json";
        target.Objects[name] = new byte[ManifestValidator.BytesMax + 1];
        var operations = target.Operations;
        var read = await new BackupCatalog(target, null).ReadAsync("", Stop);
        Assert.Contains(name, Assert.Single(read.Unusable).Message, StringComparison.Ordinal);
        Assert.Equal(1, target.Operations - operations);
    }

    [Fact]
    public async Task Somebody_puts_thousands_of_manifests_there_and_they_are_read_once_and_told_in_a_few_lines()
    {
        const int Many = 2_000;
        var target = new MemoryTarget();
        var manifests = BackupName.ManifestsOf(BackedUpMachine.Folder);
        for (var i = 0; i < Many; i++)
        {
            target.Objects[$"{manifests}{new string('x', 800)}{i}.json"] = "{}"u8.ToArray();
            target.Objects[$"{manifests}{i:d19}-{0:d19}-full-20261127T203400Z-1f2e3d4c.json"] = "{}"u8.ToArray();
        }
        var catalog = new BackupCatalog(target, null);
        var read = await catalog.ReadAsync(BackedUpMachine.Folder, Stop);
        Assert.Equal(1 + Many, target.Operations);
        read = await catalog.ReadAsync(BackedUpMachine.Folder, Stop);
        Assert.Equal(1 + Many + 1, target.Operations);
        Assert.Equal(2 * Many, read.Unusable.Count);
        Assert.Equal($"and {2 * Many - CatalogContent.ReportedMax} more", read.UnusableSummary[^1]);
        Assert.InRange(read.UnusableSummary.Sum(line => line.Length), 1, 5_000);
    }

    /// <summary>There is an end to what is held of them, and who restores wants the latest state.</summary>
    [Fact]
    public async Task The_newest_manifests_are_read_first()
    {
        var target = new MemoryTarget();
        var manifests = BackupName.ManifestsOf(BackedUpMachine.Folder);
        for (var day = 1; day <= 3; day++)
            target.Objects[$"{manifests}{9 - day:d19}-{0:d19}-full-2026110{day}T203400Z-1f2e3d4c.json"] =
                "{}"u8.ToArray();
        var read = await new BackupCatalog(target, null).ReadAsync("", Stop);
        Assert.Equal(
            ["20261103", "20261102", "20261101"],
            read.Unusable.Select(problem => problem.Message.Split("-full-")[1][..8])
        );
    }

    [Theory]
    [InlineData("../outside")]
    [InlineData("a/../../outside")]
    [InlineData("/etc/hostname")]
    public async Task A_name_that_leads_out_of_the_folder_is_not_touched(string name)
    {
        var root = folder.CreateSubdirectory("backups").FullName;
        var outside = Path.Combine(folder.FullName, "outside");
        await File.WriteAllTextAsync(outside, "of somebody else", Stop);
        using var target = new DirectoryTarget(root);
        await Assert.ThrowsAsync<BackupException>(() => target.GetAsync(name, int.MaxValue, Stop));
        await Assert.ThrowsAsync<BackupException>(() => target.DeleteAsync(name, Stop));
        await Assert.ThrowsAsync<BackupException>(() => target.PutAsync(name, new byte[1], Stop));
        Assert.Equal("of somebody else", await File.ReadAllTextAsync(outside, Stop));
    }

    [Fact]
    public async Task Somebody_links_to_files_elsewhere_and_they_are_neither_listed_nor_removed()
    {
        var root = folder.CreateSubdirectory("backups");
        var elsewhere = folder.CreateSubdirectory("elsewhere").FullName;
        await File.WriteAllTextAsync(Path.Combine(elsewhere, "state"), "of somebody else", Stop);
        File.CreateSymbolicLink(Path.Combine(root.FullName, "a"), elsewhere);
        File.CreateSymbolicLink(Path.Combine(root.FullName, "b"), Path.Combine(elsewhere, "state"));
        using var target = new DirectoryTarget(root.FullName);
        Assert.Empty(await target.ListAsync("", Stop));
        await Assert.ThrowsAsync<BackupException>(() => target.DeleteAsync("a/state", Stop));
        await Assert.ThrowsAsync<BackupException>(() => target.GetAsync("b", int.MaxValue, Stop));
        Assert.True(File.Exists(Path.Combine(elsewhere, "state")));
    }

    /// <summary>Opening a pipe takes until somebody opens its other end.</summary>
    [Fact]
    public async Task Somebody_puts_pipes_in_the_place_of_files_and_nobody_waits_for_them()
    {
        var (root, within) = (folder.CreateSubdirectory("backups").FullName, TimeSpan.FromSeconds(30));
        var manifest = $"{BackedUpMachine.Folder}/backups/{2:d19}-{0:d19}-full-20261127T203400Z-1f2e3d4c.json";
        Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(root, manifest))!);
        string[] pipes = [Path.Combine(root, manifest), Path.Combine(root, "drill.json.tmp")];
        (await Shell.RunAsync("mkfifo", pipes, null, within, cancellationToken: Stop)).Succeeded();
        using var target = new DirectoryTarget(root);
        var read = await new BackupCatalog(target, null).ReadAsync("", Stop).WaitAsync(within, Stop);
        Assert.Contains(manifest, Assert.Single(read.Unusable).Message, StringComparison.Ordinal);
        await target.PutAsync("drill.json", new byte[1], Stop).WaitAsync(within, Stop);
    }

    [Fact]
    public async Task Nobody_else_on_the_machine_reads_backups_and_scratch_files()
    {
        var root = folder.CreateSubdirectory("backups").FullName;
        using var target = new DirectoryTarget(root);
        await target.PutAsync("a/b", new byte[1], Stop);
        await target.PutNewAsync("a/c", new byte[1], Stop);
        var scratch = Path.Combine(folder.FullName, "scratch");
        PrivateFile.CreateFolder(scratch);
        var left = Path.Combine(scratch, "file");
        await File.WriteAllTextAsync(left, "left by a crash", Stop);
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
    public void A_key_that_anybody_could_guess_takes_no_new_backups(string key)
    {
        var file = Path.Combine(folder.FullName, "key");
        File.WriteAllText(file, key);
        var refused = Assert.Throws<BackupException>(() => BackupKey.ReadForWriting(file));
        Assert.Contains("openssl rand -hex 32", refused.Message, StringComparison.Ordinal);
        Assert.Equal(BackupKey.Of(Encoding.ASCII.GetBytes(key))!.Id, BackupKey.Read(file).Id);
    }

    [Fact]
    public void No_key_of_a_sample_or_a_page_takes_backups()
    {
        var file = Path.Combine(folder.FullName, "key");
        var texts = new[] { "crds/examples", "store/docs", "operator/docs" }
            .Select(part => Path.Combine(Binaries.RepositoryRoot, part))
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
