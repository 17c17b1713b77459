using System.Text;
using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Queries;
using Store.Backup.Restore;
using Store.Protocol.History;
using Store.State.EtcdFormat;
using Store.Telemetry.Throttling;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>Tests encrypted backups of feature level 2 that have several parts and many blocks.</summary>
[Tier2]
public sealed class StreamedBackupTests : IDisposable
{
    /// <summary>Two values do not fit in a block, and the first one is larger than a block.</summary>
    static readonly string[] Values =
    [
        .. Enumerable.Range(0, 42).Select(i => RandomText(i, i == 0 ? 900_000 : 225_000)),
    ];

    readonly MemoryTarget target = new();
    readonly BackedUpMachine backups;

    public StreamedBackupTests() => backups = new(KeyFiles.Symmetric, target);

    static CancellationToken Token => TestContext.Current.CancellationToken;

    public static MatrixTheoryData<bool, string> Damages =>
        new([false, true], ["other position", "other backup", "unencrypted", "truncated"]);

    public void Dispose() => backups.Dispose();

    [Fact]
    public async Task A_restore_downloads_each_part_once_and_writes_nothing_to_scratch_space()
    {
        var full = await FillAndTakeAsync();
        var incremental = await FillAndTakeAsync();
        Assert.Equal((2, 2, true), (full.Parts.Length, incremental.Parts.Length, incremental.IsInLog));
        target.Reads.Clear();

        var plan = new RecoveryPlan([full, incremental], incremental.To);
        using var unpacked = await UnpackedBackups.OpenAsync(plan, backups.Reader, backups.Scratch, Token);

        Assert.Equal(backups.Machine.View.HashKv(default), BackedUpMachine.Restore(unpacked).View.HashKv(default));
        Assert.Empty(Directory.EnumerateFileSystemEntries(backups.Scratch.DirectoryPath));
        Assert.All(plan.Chain, backup =>
        {
            Assert.Equal(backup.Parts[0].StoredBytes, BytesRead(backup, part: 0));
            // Opening a backup also reads the index and the 128 KiB before it.
            Assert.InRange(
                BytesRead(backup, part: 1),
                1,
                backup.Parts[1].StoredBytes + backup.IndexBytes!.Value + (128 << 10)
            );
        });
    }

    [Fact]
    public async Task Backups_without_any_row_can_be_merged_and_restored()
    {
        await backups.TakeFullAsync(Token);
        backups.Machine.Grant(7);
        var granted = await backups.TakeNextAsync(Token);
        backups.Machine.Revoke(7);
        await backups.MergeAsync(new([granted, await backups.TakeNextAsync(Token)], IsRewritten: true), Token);

        var earlier = await backups.RestoreAsync(new RecoveryTarget.Time(granted.Time), Token);
        var latest = await backups.RestoreAsync(new RecoveryTarget.Latest(), Token);

        Assert.Equal(("", ""), (earlier.Dump(), latest.Dump()));
        Assert.NotNull(earlier.State.FindLease(new(7)));
        Assert.Null(latest.State.FindLease(new(7)));
    }

    /// <summary>The hash of a part does not protect a range of it.</summary>
    [Theory]
    [MemberData(nameof(Damages))]
    public async Task A_replaced_block_is_rejected_by_a_query_and_by_a_restore(bool isIndex, string damage)
    {
        var full = await FillAndTakeAsync();
        var key = backups.Reader.KeyOf(full, full.Contents[0]);
        var block = (await BlockContent.OpenAsync(backups.Reader, full, full.Contents[0], Token)).Blocks[5];
        var (part, number, offset, bytes) = isIndex
            ? (1, PartCodec.IndexNumber, full.Parts[1].StoredBytes - full.IndexBytes!.Value, full.IndexBytes.Value)
            : (block.Part, 5, block.Offset, block.StoredBytes);
        var name = BackupName.Locate(full, part).Name;
        using var plain = PartCodec.Decode(target.Objects[name].AsSpan(offset, bytes), key, full.Id, number);
        using var replacement = PartCodec.Encode(
            plain.Memory.Span,
            damage == "unencrypted" ? null : key,
            damage == "other backup" ? "other" : full.Id,
            damage == "other position" ? 6 : number
        );
        replacement.Memory.CopyTo(target.Objects[name].AsMemory(offset));
        if (damage == "truncated")
            target.Objects[name] = target.Objects[name][..(offset + bytes - 1)];
        target.Reads.Clear();

        var queried = await Assert.ThrowsAsync<BackupException>(() => QueryAsync("key5", full.To));
        if (damage != "truncated")
            Assert.InRange(BytesRead(full, part), 1, full.Parts[part].StoredBytes / 2);
        var restored = await Assert.ThrowsAsync<BackupException>(() =>
            backups.RestoreAsync(new RecoveryTarget.Latest(), Token)
        );

        Assert.All([queried, restored], error =>
            Assert.Equal((BackupFailure.Damaged, full.Id), (error.Failure, error.BackupId))
        );
    }

    [Fact]
    public async Task A_query_for_one_key_downloads_only_its_blocks()
    {
        var full = await FillAndTakeAsync();
        target.Reads.Clear();

        Assert.Equal([Values[5]], await QueryAsync("key5", full.To));
        Assert.Empty(await QueryAsync("absent", full.To));

        Assert.InRange(target.Reads.Sum(read => read.Bytes), 1, full.StoredBytes / 10);
    }

    [Fact]
    public async Task An_interrupted_restore_resumes_from_its_downloads_unless_they_are_corrupt()
    {
        var full = await FillAndTakeAsync();
        var directory = backups.Scratch.PathOf("parts");
        var reader = backups.Reader with { Cache = new(directory, keepsAll: true) };
        using (var interrupted = await UnpackedBackups.OpenAsync(new([full], full.To), reader, backups.Scratch, Token))
            Assert.True(interrupted.Backend.Read(BucketChunk.Rows).Any());
        var file = Path.Combine(directory, full.Parts[0].Sha256);
        var saved = await File.ReadAllBytesAsync(file, Token);
        Assert.True(saved.AsSpan().SequenceEqual(target.Objects[BackupName.Locate(full, 0).Name]));

        Assert.Equal(0, await RestoreAsync());
        saved[1000] ^= 1;
        await File.WriteAllBytesAsync(file, saved, Token);
        Assert.Equal(saved.Length, await RestoreAsync());
        Assert.Equal(0, await RestoreAsync());

        async Task<int> RestoreAsync()
        {
            target.Reads.Clear();
            using var unpacked = await UnpackedBackups.OpenAsync(new([full], full.To), reader, backups.Scratch, Token);
            Assert.Equal(full.KvHash, BackedUpMachine.Restore(unpacked).View.HashKv(default).Hash);
            return BytesRead(full, part: 0);
        }
    }

    [Fact]
    public async Task A_failed_upload_removes_the_other_parts()
    {
        target.BeforePut = name =>
        {
            if (name.EndsWith("/00001", StringComparison.Ordinal))
                throw new BackupException(BackupFailure.Full, "no space");
        };

        await Assert.ThrowsAsync<BackupException>(FillAndTakeAsync);

        Assert.Empty(target.Objects.Keys);
    }

    [Fact]
    public async Task A_backup_whose_slot_is_taken_removes_its_parts_and_garbage_collection_keeps_the_others()
    {
        var full = await backups.TakeFullAsync(Token);
        await FillAndTakeAsync();
        var stored = target.Objects.Keys.ToHashSet();

        Assert.Null(await backups.TakeAfterAsync(full, usesSlot: true, Token));
        Assert.Equal(stored, target.Objects.Keys.ToHashSet());

        // Without the key, or with a damaged manifest, nothing shows which parts belong to a backup in the log.
        Assert.Equal(0, await CollectAsync(backups.Reader.Key));
        Assert.Equal(0, await CollectAsync(key: null));
        target.Objects[LogName.SlotAfter(full)][10] ^= 1;
        Assert.Equal(0, await CollectAsync(backups.Reader.Key));

        Task<int> CollectAsync(BackupKey? key) =>
            new BackupCatalog(target, key).CollectGarbageAsync(
                BackedUpMachine.DirectoryPath,
                OrphanTracker.None,
                Token
            );
    }

    [Fact]
    public async Task A_stream_with_a_revision_outside_the_backup_is_not_published()
    {
        var full = await FillAndTakeAsync();
        target.Objects.Clear();
        using var view = backups.Machine.View.Pin();
        var content = BucketChunk.Encode(EtcdBackend.Buckets(view)).ToAsyncEnumerable();

        await Assert.ThrowsAsync<BackupException>(() =>
            backups.Writer.WriteAsync(full with { To = full.To - 1 }, content, TokenBucket.Unlimited, Token)
        );

        Assert.Empty(target.Objects.Keys);
    }

    /// <summary>The rows are still in the engine, because the member removes them later or retains history.</summary>
    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task A_full_backup_has_no_compacted_or_erased_value(bool retainsHistory, bool erases)
    {
        using var other = new BackedUpMachine(target: target)
        {
            Machine = new(new() { RetainsHistory = retainsHistory }),
        };
        other.Machine.Put("overwritten", "leaked");
        other.Machine.Put("deleted", "leaked");
        other.Machine.Put("overwritten", "current");
        other.Machine.Delete("deleted");
        var revision = other.Machine.View.Revision.Value;
        _ = erases
            ? other.Machine.Run(
                new()
                {
                    Trim = new() { Revision = revision, Compact = true },
                }
            )
            : other.Machine.Compact(revision);
        var full = await other.TakeFullAsync(Token);

        var content = await BlockContent.OpenAsync(other.Reader, full, full.Contents[0], Token);
        var values = string.Concat(
            content
                .Blocks.Select(block => block.Bucket)
                .Distinct()
                .SelectMany(bucket => content.Read(bucket, Token))
                .Select(pair => Encoding.Latin1.GetString(pair.Value.Span))
        );

        Assert.Contains("current", values, StringComparison.Ordinal);
        Assert.DoesNotContain("leaked", values, StringComparison.Ordinal);
    }

    static string RandomText(int seed, int bytes)
    {
        var random = new byte[bytes];
        new Random(seed).NextBytes(random);
        return Convert.ToBase64String(random);
    }

    Task<Manifest> FillAndTakeAsync()
    {
        foreach (var (i, value) in Values.Index())
            backups.Machine.Put($"key{i}", value);
        return backups.TakeNextAsync(Token);
    }

    int BytesRead(Manifest backup, int part) =>
        target.Reads.Where(read => read.Name == BackupName.Locate(backup, part).Name).Sum(read => read.Bytes);

    async Task<List<string>> QueryAsync(string key, long revision)
    {
        var content = await backups.Catalog.ReadAsync(BackedUpMachine.DirectoryPath, Token);
        var request = new ContentRequest
        {
            Key = Machine.Text(key),
            At = new() { Revision = revision },
        };
        return await new BackupHistoryReader(content, backups.Catalog, backups.Reader, backups.Scratch)
            .ContentAsync(request, Token)
            .SelectMany(response => response.Content.Kvs.Select(pair => pair.Value.ToStringUtf8()))
            .ToListAsync(Token);
    }
}
