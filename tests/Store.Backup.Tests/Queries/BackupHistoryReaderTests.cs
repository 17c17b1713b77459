using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Queries;
using Store.Protocol.History;
using Store.Protocol.Mvccpb;
using Store.State.Time;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>
/// Backs up random writes and compactions as an agent would. The reader must return the exact content of a key range at
/// each revision and the exact changes between any two revisions.
/// </summary>
[Tier2]
public sealed class BackupHistoryReaderTests
{
    const string From = "b",
        End = "c";

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public async Task Content_and_changes_read_from_backups_match_the_original_history(int seed)
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        var random = new Random(seed);
        using var backups = new BackedUpMachine(target: new MemoryTarget())
        {
            Layout = seed % 2 == 0 ? Layout.Files : Layout.Log,
        };
        var (contents, changes) = await GenerateHistoryAsync(backups, random, upgrade: seed * 100, cancellationToken);
        var (first, last) = (contents.Keys.Min(), contents.Keys.Max());
        Assert.True(backups.Machine.View.Compacted.Value > first + 20);
        var all = await backups.Catalog.ReadAsync(BackedUpMachine.DirectoryPath, cancellationToken);
        var reader = new BackupHistoryReader(all, backups.Catalog, new(backups.Target, null), backups.Scratch);
        for (var i = 0; i < 15; i++)
        {
            var since = random.NextInt64(first, last);
            var until = random.NextInt64(since, last + 1);
            var (content, at) = await ContentAsync(reader, until, cancellationToken);
            Assert.Equal((seed, until, contents[until]), (seed, at.Revision, content));
            Assert.Equal(Source.Backup, at.Source);
            var expected = changes.Where(change => change.Revision > since && change.Revision <= until).Reverse();
            var between = string.Join(' ', expected.Select(change => change.Text));
            Assert.Equal((seed, since, until, between), (seed, since, until, await ChangesAsync(reader, since, until)));
        }
        Assert.Empty(Directory.EnumerateFileSystemEntries(backups.Scratch.DirectoryPath));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_changes_of_one_key_and_the_start_of_their_list_have_their_own_times(bool isMerged)
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        using var backups = new BackedUpMachine(target: new MemoryTarget());
        var machine = backups.Machine;
        await backups.TakeFullAsync(cancellationToken);
        // Each even revision has a timestamp, so a backup that ends with an odd one lacks that of its last revision.
        for (var revision = 2; revision <= 110; revision++)
        {
            machine.Put(revision is 30 or 63 ? From : "other");
            if (revision % 2 == 0)
                machine.Run(new ClockReading(WallMs: revision * 1_000).ToCommand());
            if (revision % 3 == 0)
                await backups.TakeNextAsync(cancellationToken);
        }
        if (isMerged)
            await backups.MergeAsync(cancellationToken);
        var all = await backups.Catalog.ReadAsync(BackedUpMachine.DirectoryPath, cancellationToken);
        Assert.Equal(isMerged, all.Backups.Any(backup => backup.Level > 0));
        var reader = new BackupHistoryReader(all, backups.Catalog, new(backups.Target, null), backups.Scratch);
        var request = new ChangesRequest
        {
            Key = Machine.Text(From),
            Since = new() { Revision = 11 },
            Before = new() { Revision = 80 },
            Limit = 10,
        };

        var responses = await reader.ChangesAsync(request, cancellationToken).ToListAsync(cancellationToken);

        var changes = responses.SelectMany(response => response.Changes.Changes);
        Assert.Equal([64_000, 30_000], changes.Select(change => change.TimeMs));
        Assert.Equal((11, 12_000), (responses[^1].Changes.Since.Revision, responses[^1].Changes.Since.TimeMs));
        Assert.Equal(72_000, (await ContentAsync(reader, 71, cancellationToken)).At.TimeMs);
    }

    [Fact]
    public async Task A_query_outside_the_backups_is_rejected_with_the_available_recovery_points()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        using var backups = new BackedUpMachine(target: new MemoryTarget());
        backups.Machine.Put("b1");
        backups.Machine.Put("b2");
        backups.Machine.Compact(3);
        await backups.TakeNextAsync(cancellationToken);
        backups.Machine.Put("b3");
        backups.Machine.Put("b4");
        // Simulate agent downtime by compacting revisions that were not backed up.
        backups.Machine.Compact(5);
        backups.Machine.Put("b5");
        await backups.TakeNextAsync(cancellationToken);
        var all = await backups.Catalog.ReadAsync(BackedUpMachine.DirectoryPath, cancellationToken);
        var reader = new BackupHistoryReader(all, backups.Catalog, new(backups.Target, null), backups.Scratch);
        Assert.Matches(
            "^no backup .*revision 2;.*latest.*revision 6 at ",
            (await Assert.ThrowsAsync<BackupException>(() => ContentAsync(reader, 2, cancellationToken))).Message
        );
        Assert.Contains(
            "revision from 3 to 6",
            (await Assert.ThrowsAsync<BackupException>(() => ChangesAsync(reader, 3, 6))).Message,
            StringComparison.Ordinal
        );
    }

    /// <summary>
    /// A key restore writes whatever values the reader returns, so the reader must never return a stale value.
    /// </summary>
    [Theory]
    [InlineData(Layout.Files)]
    [InlineData(Layout.Log)]
    [InlineData(Layout.Merged)]
    public async Task A_damaged_manifest_causes_an_error_instead_of_an_older_value(Layout layout)
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        var target = new MemoryTarget();
        using var backups = new BackedUpMachine(target: target) { Layout = layout };
        backups.Machine.Put("b1", "old");
        await backups.TakeFullAsync(cancellationToken);
        backups.Machine.Put("b1", "new");
        target.Objects[BackupName.ForManifest(await backups.TakeNextAsync(cancellationToken))] = "damaged"u8.ToArray();
        var all = await new BackupCatalog(target, null).ReadAsync(BackedUpMachine.DirectoryPath, cancellationToken);
        var reader = new BackupHistoryReader(all, backups.Catalog, new(target, null), backups.Scratch);
        var request = new ContentRequest
        {
            Key = Machine.Text(From),
            RangeEnd = Machine.Text(End),
            At = new() { TimeMs = backups.Now.ToUnixTimeMilliseconds() },
        };
        var rejected = await Assert.ThrowsAsync<BackupException>(async () =>
        {
            await foreach (var piece in reader.ContentAsync(request, cancellationToken))
                Assert.Null(piece);
        });
        Assert.Contains("manifest is damaged", rejected.Message, StringComparison.Ordinal);
        Assert.Equal(2, (await ContentAsync(reader, 2, cancellationToken)).At.Revision);
    }

    static async Task<(
        Dictionary<long, string> Contents,
        List<(long Revision, string Text)> Changes
    )> GenerateHistoryAsync(BackedUpMachine backups, Random random, int upgrade, CancellationToken cancellationToken)
    {
        var requests = new RandomRequests(random);
        var machine = backups.Machine;
        var (contents, changes) = (new Dictionary<long, string>(), new List<(long, string)>());
        await backups.TakeFullAsync(cancellationToken);
        for (var step = 0; step < 400; step++)
        {
            if (step == upgrade)
                backups.Layout = Layout.Log;
            var before = machine.View.Revision.Value;
            if (random.Next(3) > 0)
                machine.Run(new() { Put = requests.Put(withOptions: false) });
            else
                machine.Run(new() { DeleteRange = requests.Delete() });
            var revision = machine.View.Revision.Value;
            contents[revision] = Text(Machine.Decoded(machine.Range(From, End)));
            if (revision > before)
                changes.AddRange(
                    machine
                        .Events(revision, revision)
                        .Split(' ')
                        .Where(word => word.Contains($":{From}", StringComparison.Ordinal))
                        .Select(word => (revision, word))
                );
            if (random.Next(6) == 0)
                await backups.TakeNextAsync(cancellationToken);
            if (random.Next(150) == 0)
                await backups.TakeFullAsync(cancellationToken);
            // Only compact revisions that are already backed up. In practice, a healthy agent lags by seconds, whereas
            // compaction lags by minutes.
            if (random.Next(40) == 0 && await backups.TakeNextAsync(cancellationToken) is var taken)
                machine.Compact(random.NextInt64(Math.Max(1, machine.View.Compacted.Value), taken.To + 1));
            machine.State.CompactBatch(5);
            await backups.MergeAsync(cancellationToken);
        }
        await backups.TakeNextAsync(cancellationToken);
        return (contents, changes);
    }

    static async Task<(string Content, ResolvedRevision At)> ContentAsync(
        BackupHistoryReader reader,
        long revision,
        CancellationToken cancellationToken
    )
    {
        var (found, at) = (new List<KeyValue>(), default(ResolvedRevision));
        var request = new ContentRequest
        {
            Key = Machine.Text(From),
            RangeEnd = Machine.Text(End),
            At = new() { Revision = revision },
        };
        await foreach (var piece in reader.ContentAsync(request, cancellationToken))
        {
            at ??= piece.Content.At;
            found.AddRange(piece.Content.Kvs);
        }
        return (Text(found), at!);
    }

    static async Task<string> ChangesAsync(BackupHistoryReader reader, long since, long until)
    {
        var request = new ChangesRequest
        {
            Key = Machine.Text(From),
            RangeEnd = Machine.Text(End),
            Since = new() { Revision = since },
            Before = new() { Revision = until + 1 },
            Limit = 7,
        };
        var found = new List<Change>();
        for (var more = true; more; )
        {
            await foreach (var piece in reader.ChangesAsync(request, TestContext.Current.CancellationToken))
            {
                found.AddRange(piece.Changes.Changes);
                more = piece.Changes.More;
            }
            if (more)
                request.Before = found[^1].Position;
        }
        return string.Join(
            ' ',
            found.Select(change =>
                $"{change.Position.Revision}:{change.Key.ToStringUtf8()}"
                + (change.After is null ? "!" : $"={change.After.Value.ToStringUtf8()}")
            )
        );
    }

    static string Text(IEnumerable<KeyValue> found) => string.Join(' ', found.Select(keyValue => $"{keyValue}"));
}
