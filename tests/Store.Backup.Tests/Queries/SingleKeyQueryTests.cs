using Store.Backup.Queries;
using Store.Protocol.History;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>A query for one key skips blocks and backups. An unlimited one for its range reads all of them.</summary>
[Tier2]
public sealed class SingleKeyQueryTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_key_has_the_same_changes_and_values_as_its_range()
    {
        using var backups = new BackedUpMachine(target: new MemoryTarget());
        var machine = backups.Machine;
        await backups.TakeFullAsync(Token);
        for (var i = 0; i < 100; i++)
        {
            _ = i % 10 == 9 ? machine.Delete("busy") : machine.Put("busy", $"{i}");
            if (i % 30 == 0)
            {
                machine.Grant(7);
                machine.Put("rare", $"{i}", lease: 7);
            }
            if (i % 30 == 20)
                machine.Revoke(7);
            var taken = await backups.TakeNextAsync(Token, withHash: false);
            if (i % 40 != 10)
                continue;
            machine.Compact(taken.To);
            await backups.TakeFullAsync(Token);
        }
        var content = await backups.Catalog.ReadAsync(BackedUpMachine.DirectoryPath, Token);
        var reader = new BackupHistoryReader(content, backups.Catalog, backups.Reader, backups.Scratch);
        var until = machine.View.Revision.Value;

        foreach (
            var (key, limit, deletionsOnly, count) in new[]
            {
                ("busy", 3, false, 3),
                ("busy", 9, true, 9),
                ("busy", 200, false, 100),
                ("rare", 200, false, 7),
            }
        )
        {
            var request = new ChangesRequest
            {
                Key = Machine.Text(key),
                Since = new() { Revision = 1 },
                Before = new() { Revision = until + 1 },
                Limit = limit,
                DeletionsOnly = deletionsOnly,
            };
            var single = await ChangesAsync(reader, request);
            var range = await ChangesAsync(reader, new(request) { RangeEnd = Machine.Text(key + "\0"), Limit = 1000 });
            Assert.Equal(range.Changes.Take(limit), single.Changes);
            Assert.Equal((count, range.Changes.Count > limit), (single.Changes.Count, single.More));
            // Only the first list is complete without the oldest backups.
            Assert.Equal(limit == 3, single.Since.Revision > range.Since.Revision);
        }
        foreach (var revision in new[] { 23, 24, until })
        {
            var request = new ContentRequest
            {
                Key = Machine.Text("rare"),
                At = new() { Revision = revision },
            };
            Assert.Equal(
                await reader.ContentAsync(new(request) { RangeEnd = Machine.Text("rare\0") }, Token).ToListAsync(Token),
                await reader.ContentAsync(request, Token).ToListAsync(Token)
            );
        }
    }

    static async Task<ChangesResponse> ChangesAsync(BackupHistoryReader reader, ChangesRequest request)
    {
        var all = new ChangesResponse();
        await foreach (var response in reader.ChangesAsync(request, Token))
            all.MergeFrom(response.Changes);
        return all;
    }
}
