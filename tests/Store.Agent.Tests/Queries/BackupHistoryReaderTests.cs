using Store.Agent.Catalog;
using Store.Agent.Format;
using Store.Agent.Queries;
using Store.Protocol.History;
using Store.Protocol.Mvccpb;
using Store.State.Tests;
using Xunit;

namespace Store.Agent.Tests;

/// <summary>
/// Random writes and compactions, backed up as an agent does: what it then tells of a range is what was there, at each
/// revision, and what was written between any two. The seed is the argument.
/// </summary>
[Trait("Length", "Long")]
public sealed class BackupHistoryReaderTests
{
    const string From = "b",
        End = "c";

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public async Task Content_and_changes_are_those_that_there_were(int seed)
    {
        var cancelled = TestContext.Current.CancellationToken;
        var random = new Random(seed);
        using var backups = new BackedUpMachine(target: new MemoryTarget());
        var (contents, changes) = await PlayAsync(backups, random, cancelled);
        var (first, last) = (contents.Keys.Min(), contents.Keys.Max());
        Assert.True(backups.Machine.View.Compacted.Value > first + 20);
        var all = await backups.Catalog.ReadAsync(BackedUpMachine.Folder, cancelled);
        var reader = new BackupHistoryReader(all, new(backups.Target, null), backups.Scratch);
        for (var i = 0; i < 15; i++)
        {
            var since = random.NextInt64(first, last);
            var until = random.NextInt64(since, last + 1);
            var (content, at) = await ContentAsync(reader, until, cancelled);
            Assert.Equal((seed, until, contents[until]), (seed, at.Revision, content));
            Assert.Equal(Source.Backup, at.Source);
            var expected = changes.Where(change => change.Revision > since && change.Revision <= until).Reverse();
            var between = string.Join(' ', expected.Select(change => change.Words));
            Assert.Equal((seed, since, until, between), (seed, since, until, await ChangesAsync(reader, since, until)));
        }
        Assert.Empty(Directory.EnumerateFileSystemEntries(backups.Scratch.Folder));
    }

    [Fact]
    public async Task What_the_backups_do_not_hold_is_refused_with_what_they_hold()
    {
        var cancelled = TestContext.Current.CancellationToken;
        using var backups = new BackedUpMachine(target: new MemoryTarget());
        backups.Machine.Put("b1");
        backups.Machine.Put("b2");
        backups.Machine.Compact(3);
        await backups.TakeNextAsync(cancelled);
        backups.Machine.Put("b3");
        backups.Machine.Put("b4");
        // The agent was away.
        backups.Machine.Compact(5);
        backups.Machine.Put("b5");
        await backups.TakeNextAsync(cancelled);
        var all = await backups.Catalog.ReadAsync(BackedUpMachine.Folder, cancelled);
        var reader = new BackupHistoryReader(all, new(backups.Target, null), backups.Scratch);
        Assert.StartsWith(
            "no backup holds revision 2; the newest that can be restored is revision 6 of ",
            (await Assert.ThrowsAsync<BackupException>(() => ContentAsync(reader, 2, cancelled))).Message,
            StringComparison.Ordinal
        );
        Assert.Equal(
            "the backups do not hold every revision from 3 to 6: ask about a later moment",
            (await Assert.ThrowsAsync<BackupException>(() => ChangesAsync(reader, 3, 6))).Message
        );
    }

    /// <summary>What is shown is put back, too.</summary>
    [Fact]
    public async Task Where_a_manifest_is_damaged_no_older_value_is_told_in_its_place()
    {
        var cancelled = TestContext.Current.CancellationToken;
        var target = new MemoryTarget();
        using var backups = new BackedUpMachine(target: target);
        backups.Machine.Put("b1", "old");
        await backups.TakeFullAsync(cancelled);
        backups.Machine.Put("b1", "new");
        await backups.TakeNextAsync(cancelled);
        target.Objects[target.Objects.Keys.Where(BackupName.IsManifest).Order(StringComparer.Ordinal).Last()] =
            "damaged"u8.ToArray();
        var all = await new BackupCatalog(target, null).ReadAsync(BackedUpMachine.Folder, cancelled);
        var reader = new BackupHistoryReader(all, new(target, null), backups.Scratch);
        var wanted = new ContentRequest
        {
            Key = Machine.Text(From),
            RangeEnd = Machine.Text(End),
            At = new() { TimeMs = backups.Now.ToUnixTimeMilliseconds() },
        };
        var refused = await Assert.ThrowsAsync<BackupException>(async () =>
        {
            await foreach (var piece in reader.ContentAsync(wanted, cancelled))
                Assert.Null(piece);
        });
        Assert.Contains("the manifest is damaged", refused.Message, StringComparison.Ordinal);
        Assert.Equal(2, (await ContentAsync(reader, 2, cancelled)).At.Revision);
    }

    static async Task<(Dictionary<long, string> Contents, List<(long Revision, string Words)> Changes)> PlayAsync(
        BackedUpMachine backups,
        Random random,
        CancellationToken cancelled
    )
    {
        var requests = new RandomRequests(random);
        var machine = backups.Machine;
        var (contents, changes) = (new Dictionary<long, string>(), new List<(long, string)>());
        await backups.TakeFullAsync(cancelled);
        for (var step = 0; step < 400; step++)
        {
            var before = machine.View.Revision.Value;
            if (random.Next(3) > 0)
                machine.Run(new() { Put = requests.Put(withOptions: false) });
            else
                machine.Run(new() { DeleteRange = requests.Delete() });
            var revision = machine.View.Revision.Value;
            contents[revision] = Words(Machine.Decoded(machine.Range(From, End)));
            if (revision > before)
                changes.AddRange(
                    machine
                        .Events(revision, revision)
                        .Split(' ')
                        .Where(word => word.Contains($":{From}", StringComparison.Ordinal))
                        .Select(word => (revision, word))
                );
            if (random.Next(6) == 0)
                await backups.TakeNextAsync(cancelled);
            if (random.Next(150) == 0)
                await backups.TakeFullAsync(cancelled);
            // Never past the backups: an agent that works is seconds behind, and compaction minutes.
            if (random.Next(40) == 0 && await backups.TakeNextAsync(cancelled) is var taken)
                machine.Compact(random.NextInt64(Math.Max(1, machine.View.Compacted.Value), taken.To + 1));
            machine.State.CompactSome(5);
            await backups.MergeAsync(cancelled);
        }
        await backups.TakeNextAsync(cancelled);
        return (contents, changes);
    }

    static async Task<(string Content, ResolvedRevision At)> ContentAsync(
        BackupHistoryReader reader,
        long revision,
        CancellationToken cancelled
    )
    {
        var (found, at) = (new List<KeyValue>(), default(ResolvedRevision));
        var wanted = new ContentRequest
        {
            Key = Machine.Text(From),
            RangeEnd = Machine.Text(End),
            At = new() { Revision = revision },
        };
        await foreach (var piece in reader.ContentAsync(wanted, cancelled))
        {
            at ??= piece.Content.At;
            found.AddRange(piece.Content.Kvs);
        }
        return (Words(found), at!);
    }

    static async Task<string> ChangesAsync(BackupHistoryReader reader, long since, long until)
    {
        var wanted = new ChangesRequest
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
            await foreach (var piece in reader.ChangesAsync(wanted, TestContext.Current.CancellationToken))
            {
                found.AddRange(piece.Changes.Changes);
                more = piece.Changes.More;
            }
            if (more)
                wanted.Before = found[^1].Position;
        }
        return string.Join(
            ' ',
            found.Select(change =>
                $"{change.Position.Revision}:{change.Key.ToStringUtf8()}"
                + (change.After is null ? "!" : $"={change.After.Value.ToStringUtf8()}")
            )
        );
    }

    static string Words(IEnumerable<KeyValue> found) => string.Join(' ', found.Select(keyValue => $"{keyValue}"));
}
