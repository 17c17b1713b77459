using Store.Protocol.Etcdserverpb;
using Store.Raft;
using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.State.StateMachines;
using Store.Storage.Data;
using Xunit;

namespace Store.Server.Tests;

[Tier2]
public sealed class SkippedEntryTests
{
    /// <summary>A command whose operation is field 63, which stops a member because no version has it.</summary>
    static readonly byte[] FatalCommand = [0xfa, 0x03, 0];

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_cluster_whose_members_all_stop_at_one_entry_recovers_without_losing_other_writes()
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 3, Token);
        await PutAsync(cluster[0], "before");
        foreach (var member in cluster.Members)
            member.Kill();
        var fatal = CommitFatalEntry(cluster.Members);

        foreach (var member in cluster.Members)
        {
            member.Start($"--skip-entries={fatal with { Checksum = fatal.Checksum + 1 }}");
            await member.WaitForExitAsync(TimeSpan.FromMinutes(1));
            Assert.Contains($"{fatal}", member.Log(), StringComparison.Ordinal);
        }

        foreach (var member in cluster.Members)
            member.Start($"--skip-entries={fatal}");
        await cluster.WaitUntilReadyAsync(Token);
        await PutAsync(cluster[1], "behind");

        Assert.Equal(0, await cluster[1].StopAsync());
        cluster[1].Start();
        await cluster.WaitUntilReadyAsync(Token);
        foreach (var member in cluster.Members)
        {
            var found = await new KV.KVClient(member.Channel).RangeAsync(
                Operations.Prefix("be"),
                cancellationToken: Token
            );
            Assert.Equal(2, found.Count);
        }
    }

    static async Task PutAsync(MemberProcess member, string key) =>
        await new KV.KVClient(member.Channel).PutAsync(new() { Key = Machine.Text(key) }, cancellationToken: Token);

    /// <summary>Gives every member the longest log, followed by the entry.</summary>
    static EntryFingerprint CommitFatalEntry(IEnumerable<MemberProcess> members)
    {
        var directories = members.Select(member => DataDirectory.Open(member.DataDirectory)).ToList();
        var storages = directories.ConvertAll(data => data.OpenStorage(data.Identity!.Value, new(), new()));
        var longest = storages
            .Select(each => each.Content.Entries)
            .MaxBy(entries => (entries[^1].Term.Value, entries[^1].Index.Value))!;
        var term = new Term(longest[^1].Term.Value + 10);
        var fatal = new Entry(term, longest[^1].Index.Next, EntryKind.Normal, FatalCommand);
        foreach (var storage in storages)
        {
            var missing = longest.Where(entry =>
                !storage.Content.Entries.Any(own => (own.Term, own.Index) == (entry.Term, entry.Index))
            );
            storage.Log.Persist([
                new PersistRequest(
                    1,
                    new HardState(term, NodeId.None, fatal.Index),
                    [.. missing, fatal],
                    Snapshot: null
                ),
            ]);
            storage.Log.Dispose();
            storage.Engine.Dispose();
        }
        directories.ForEach(data => data.Dispose());
        return EntryFingerprint.Of(fatal);
    }
}
