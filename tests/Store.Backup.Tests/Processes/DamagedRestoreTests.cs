using System.Globalization;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Targets;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>
/// Verifies that a restore reports which object is damaged and suggests flags that restore the latest intact recovery
/// point.
/// </summary>
[Tier2]
public sealed partial class DamagedRestoreTests : IDisposable
{
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("agent-damage-");

    string Location => Path.Combine(directory.FullName, "backups");

    [Fact]
    [Soak(Shard.Backups)]
    public async Task A_damaged_incremental_backup_is_reported_with_the_previous_one_as_the_fallback()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        Directory.CreateDirectory(Location);
        await using var member = await MemberProcess.StartSingleAsync();
        var incrementals = await FullAndIncrementalsAsync(member, ["first", "second", "third"], cancellationToken);
        var part = CorruptFirstPart(incrementals[^1]);
        var error = (await RestoreAsync(LoopbackCluster.Create(Product.Store, 1))).Error;
        Assert.Contains($"{part} is damaged: checksum mismatch", error, StringComparison.Ordinal);
        Assert.EndsWith($"--at {incrementals[1].Revision}", error.TrimEnd(), StringComparison.Ordinal);
        Assert.Equal("second", await RestoreAsSuggestedAsync(error, cancellationToken));
    }

    [Fact]
    [Soak(Shard.Backups)]
    public async Task A_damaged_full_backup_is_reported_by_object_name_with_the_older_one_as_the_fallback()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        Directory.CreateDirectory(Location);
        var (older, damaged) = await TwoFullBackupsAsync("old", "new", cancellationToken);
        var part = CorruptFirstPart(damaged);

        var error = (await RestoreAsync(LoopbackCluster.Create(Product.Store, 1))).Error;
        Assert.Contains($"{part} is damaged: checksum mismatch", error, StringComparison.Ordinal);
        Assert.EndsWith($"--at {older.Revision}", error.TrimEnd(), StringComparison.Ordinal);
        Assert.Equal("old", await RestoreAsSuggestedAsync(error, cancellationToken));

        var time = DateTimeOffset
            .UtcNow.AddMinutes(1)
            .ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
        var byTime = (await RestoreAsync(LoopbackCluster.Create(Product.Store, 1), "--at", time)).Error;
        Assert.EndsWith($"--at {older.Revision}", byTime.TrimEnd(), StringComparison.Ordinal);

        // If the location also contains the backups of another cluster, the user must select a cluster.
        var (_, alsoDamaged) = await TwoFullBackupsAsync("older", "newer", cancellationToken);
        CorruptFirstPart(alsoDamaged);
        error = (await RestoreAsync(LoopbackCluster.Create(Product.Store, 1))).Error;
        Assert.Contains("multiple clusters", error, StringComparison.Ordinal);
        Assert.Matches("--backup-set.*backupSetID", error);
        Assert.Contains(alsoDamaged.BackupSet, error, StringComparison.Ordinal);
        Assert.Contains(damaged.BackupSet, error, StringComparison.Ordinal);
        error = (
            await RestoreAsync(LoopbackCluster.Create(Product.Store, 1), "--backup-set", alsoDamaged.BackupSet)
        ).Error;
        Assert.Contains($" --backup-set {alsoDamaged.BackupSet}", error, StringComparison.Ordinal);
        Assert.Equal("older", await RestoreAsSuggestedAsync(error, cancellationToken));
    }

    [Fact]
    public async Task A_restore_avoids_a_damaged_full_backup_if_other_backups_lead_to_the_same_state()
    {
        var token = TestContext.Current.CancellationToken;
        Directory.CreateDirectory(Location);
        CorruptFirstPart((await TwoFullBackupsAsync("old", "new", token, withIncremental: true)).Newer);
        Assert.Equal("new", await RestoreAsSuggestedAsync("restore it with --at 0s", token));
    }

    [Fact]
    public async Task After_a_failed_verification_a_full_backup_follows_and_the_hole_is_reported()
    {
        var token = TestContext.Current.CancellationToken;
        Directory.CreateDirectory(Location);
        await using var member = await MemberProcess.StartSingleAsync();
        var incrementals = await FullAndIncrementalsAsync(member, ["first", "second", "third"], token);
        CorruptFirstPart(incrementals[1]);
        var scratch = Path.Combine(directory.FullName, "scratch");

        await using var agent = new AgentUnderTest(member.ClientUrl, Location, scratch, "--verification-interval=1h");
        await agent.WaitAsync("a hole is reported", status => status.GetProperty("holes").GetArrayLength() > 0, token);
        await agent.WaitForRevisionAsync(await PutAsync(member, "fourth", token), token);

        var missing = incrementals[1].Revision;
        var status = await agent.StatusAsync(token);
        var listed = Shell.Run(Binaries.Store, "backup-sets", $"--location={Location}", "-o", "json").Succeeded();
        foreach (var report in new[] { status, System.Text.Json.JsonElement.Parse(listed.Output)[0] })
        {
            var hole = Assert.Single(report.GetProperty("holes").EnumerateArray());
            Assert.Equal(
                $"{missing} {missing}",
                $"{hole.GetProperty("firstRevision")} {hole.GetProperty("lastRevision")}"
            );
        }
        var history = new Protocol.History.HistoryService.HistoryServiceClient(member.Channel);
        Assert.Equal(
            missing,
            Assert.Single((await history.BackupsAsync(new(), cancellationToken: token)).Holes).FirstRevision
        );
        Assert.Matches(@"\nstore_backup_window_holes\S* 1\b", await agent.GetAsync("/metrics", token));
        Assert.Contains(
            $"revisions {missing} to {missing}",
            Shell.Run(Binaries.Store, "backup-sets", $"--location={Location}").Output,
            StringComparison.Ordinal
        );
        Assert.Equal(2, status.GetProperty("fullBackups").GetInt32());
        Assert.Equal("fourth", await RestoreAsSuggestedAsync("restore it with --at 0s", token));
        Assert.Equal("first", await RestoreAsSuggestedAsync($"restore it with --at {missing - 1}", token));
    }

    public void Dispose() => directory.Delete(recursive: true);

    sealed record BackupInfo(string DirectoryPath, string Id, long Revision)
    {
        public string BackupSet => DirectoryPath.Split('-')[1];
    }

    async Task<(BackupInfo Older, BackupInfo Newer)> TwoFullBackupsAsync(
        string first,
        string second,
        CancellationToken cancellationToken,
        bool withIncremental = false
    )
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, cancellationToken);
        await PutAsync(cluster[0], first, cancellationToken);
        await using var agent = new AgentUnderTest(
            cluster[0].ClientUrl,
            Location,
            Path.Combine(directory.FullName, "scratch"),
            withIncremental ? [] : ["--incremental-interval=1h"]
        );
        var older = FullOf(
            await agent.WaitAsync("a full backup exists", status => FullOf(status) is not null, cancellationToken)
        )!;
        var revision = await PutAsync(cluster[0], second, cancellationToken);
        if (withIncremental)
            await agent.WaitForRevisionAsync(revision, cancellationToken);
        Assert.Equal(202, await agent.PostAsync($"/full?after={older.Id}", null, cancellationToken));
        var both = await agent.WaitAsync(
            "a second full backup exists",
            status => status.GetProperty("fullBackups").GetInt32() == 2,
            cancellationToken
        );
        // The full backup has a later applied index than the incremental one, so only a later state is in both chains.
        if (withIncremental)
        {
            revision = await PutAsync(cluster[0], second, cancellationToken);
            await agent.WaitForRevisionAsync(revision, cancellationToken);
        }
        return (older, FullOf(both)!);
    }

    /// <summary>
    /// Takes a full backup and then one incremental backup per value, and returns the incremental backups.
    /// </summary>
    async Task<IReadOnlyList<BackupInfo>> FullAndIncrementalsAsync(
        MemberProcess member,
        IReadOnlyList<string> values,
        CancellationToken cancellationToken
    )
    {
        await PutAsync(member, "initial", cancellationToken);
        await using var agent = new AgentUnderTest(
            member.ClientUrl,
            Location,
            Path.Combine(directory.FullName, "scratch")
        );
        var status = await agent.WaitAsync(
            "a full backup exists",
            status => FullOf(status) is not null,
            cancellationToken
        );
        List<BackupInfo> incrementals = [];
        foreach (var value in values)
        {
            var revision = await PutAsync(member, value, cancellationToken);
            status = await agent.WaitAsync(
                $"an incremental backup contains {value}",
                status => status.GetProperty("recoverableRevision").GetInt64() >= revision,
                cancellationToken
            );
            incrementals.Add(
                FullOf(status)! with
                {
                    Id = status.GetProperty("lastIncremental").GetProperty("id").GetString()!,
                    Revision = revision,
                }
            );
        }
        return incrementals;
    }

    static BackupInfo? FullOf(System.Text.Json.JsonElement status) =>
        status.TryGetProperty("lastFull", out var full)
            ? new(
                status.GetProperty("directory").GetString()!,
                full.GetProperty("id").GetString()!,
                full.GetProperty("revision").GetInt64()
            )
            : null;

    /// <summary>Writes <paramref name="value"/> and returns the revision of the write.</summary>
    static async Task<long> PutAsync(MemberProcess member, string value, CancellationToken cancellationToken) =>
        (
            await new KV.KVClient(member.Channel).PutAsync(
                new() { Key = ByteString.CopyFromUtf8("key"), Value = ByteString.CopyFromUtf8(value) },
                cancellationToken: cancellationToken
            )
        )
            .Header
            .Revision;

    /// <summary>
    /// Flips one bit in the first part of <paramref name="backup"/> and returns the name of the object.
    /// </summary>
    string CorruptFirstPart(BackupInfo backup)
    {
        using var target = new DirectoryTarget(Location);
        var listed = new BackupCatalog(target, key: null)
            .ReadAsync(backup.DirectoryPath, default)
            .GetAwaiter()
            .GetResult();
        var (name, offset) = BackupName.Locate(listed.Backups.Single(each => each.Id == backup.Id), part: 0);
        var path = Path.Combine(Location, name);
        var content = File.ReadAllBytes(path);
        content[(offset + content.Length) / 2] ^= 1;
        File.WriteAllBytes(path, content);
        return name;
    }

    /// <summary>
    /// Runs a restore with exactly the flags that an error message suggests, and returns the restored value.
    /// </summary>
    async Task<string> RestoreAsSuggestedAsync(string errorMessage, CancellationToken cancellationToken)
    {
        await using var cluster = LoopbackCluster.Create(Product.Store, 1);
        (
            await RestoreAsync(cluster, SuggestedFlags().Match(errorMessage).Groups["options"].Value.Split(' '))
        ).Succeeded();
        cluster[0].Start();
        await cluster[0].WaitUntilReadyAsync(cancellationToken);
        return (
            await new KV.KVClient(cluster[0].Channel).RangeAsync(
                new() { Key = ByteString.CopyFromUtf8("key") },
                cancellationToken: cancellationToken
            )
        )
            .Kvs.Single()
            .Value.ToStringUtf8();
    }

    Task<ShellResult> RestoreAsync(LoopbackCluster cluster, params string[] flags) =>
        RestoreCommand.RunAsync(Location, cluster, flags);

    [GeneratedRegex("restore it with (?<options>.*)")]
    private static partial Regex SuggestedFlags();
}
