using Google.Protobuf;
using Store.Api.Maintenance;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State;
using Store.State.Tests;
using Xunit;

namespace Store.Server.Tests;

public sealed class CompactionHashesTests
{
    /// <summary>Each reads everything. Somebody who compacts again and again would leave no thread to others.</summary>
    [Fact]
    public async Task Few_hashes_are_summed_up_at_a_time_however_many_compactions_there_are()
    {
        const int Compactions = 8;
        var state = StateMachine.Open(new MemoryEngine(), new());
        for (var i = 0; i <= Compactions; i++)
            Run(new() { Put = new() { Key = ByteString.CopyFromUtf8("a") } });
        for (var i = 0; i < Compactions; i++)
            Run(new() { Compaction = new() { Revision = 2 + i } });
        var hashes = new CompactionHashes(TimeProvider.System);
        // Somebody is interested in them.
        Assert.Empty(Kept());

        for (var most = CompactionHashes.RunningMax; most <= Compactions; most += CompactionHashes.RunningMax)
        {
            hashes.Follow(state.View);
            Assert.Equal(most, Kept().Count);
            await Task.WhenAll(Kept());
        }

        void Run(Command command) =>
            state.Apply([new(new(1), state.Applied.Next, EntryKind.Normal, command.ToByteArray())]);

        List<Task<HashResult>> Kept() =>
            [
                .. Enumerable
                    .Range(2, Compactions)
                    .Select(revision => hashes.Find(new(revision)))
                    .OfType<Task<HashResult>>(),
            ];
    }
}
