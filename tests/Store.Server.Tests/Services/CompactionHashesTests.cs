using Google.Protobuf;
using Store.Api.Maintenance;
using Store.Protocol.Replicated;
using Store.Raft.Log;
using Store.State.Mvcc;
using Store.State.StateMachines;
using Xunit;

namespace Store.Server.Tests;

public sealed class CompactionHashesTests
{
    /// <summary>
    /// Computing a hash reads the entire keyspace. Without a limit, a client that compacts repeatedly would exhaust the
    /// thread pool.
    /// </summary>
    [Fact]
    public async Task The_number_of_concurrent_hash_computations_is_limited()
    {
        const int Compactions = 8;
        var state = StateMachine.Open(new MemoryEngine(), new());
        for (var i = 0; i <= Compactions; i++)
            Run(new() { Put = new() { Key = ByteString.CopyFromUtf8("a") } });
        for (var i = 0; i < Compactions; i++)
            Run(new() { Compaction = new() { Revision = 2 + i } });
        var hashes = new CompactionHashes(TimeProvider.System);
        // This lookup also enables hashing. The member computes hashes only after a client has requested one.
        Assert.Empty(CachedHashes());

        for (
            var expected = CompactionHashes.MaxConcurrentHashes;
            expected <= Compactions;
            expected += CompactionHashes.MaxConcurrentHashes
        )
        {
            hashes.OnViewPublished(state.View);
            Assert.Equal(expected, CachedHashes().Count);
            await Task.WhenAll(CachedHashes());
        }

        void Run(Command command) =>
            state.Apply([new(new(1), state.Applied.Next, EntryKind.Normal, command.ToByteArray())]);

        List<Task<HashResult>> CachedHashes() =>
            [
                .. Enumerable
                    .Range(2, Compactions)
                    .Select(revision => hashes.Find(new(revision)))
                    .OfType<Task<HashResult>>(),
            ];
    }
}
