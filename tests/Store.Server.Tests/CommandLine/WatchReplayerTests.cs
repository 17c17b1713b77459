using Google.Protobuf;
using Store.Commands.Migrate;
using Store.Protocol.Mvccpb;
using Store.State;
using Store.State.Tests;
using Xunit;

namespace Store.Server.Tests;

public sealed class WatchReplayerTests
{
    [Fact]
    public async Task Replication_continues_when_etcd_has_compacted_revisions_that_are_still_in_flight()
    {
        var state = StateMachine.Open(new MemoryEngine(), new());
        var replayer = new WatchReplayer(state, _ => Task.FromResult(0L));
        await replayer.ApplyAsync([Put(2), Put(3)]);

        replayer.Compact(4);
        Assert.Equal(3, state.View.Compacted.Value);

        await replayer.ApplyAsync([Put(4), Put(5)]);
        replayer.Compact(4);
        Assert.Equal((5, 4), (replayer.Revision, state.View.Compacted.Value));
    }

    static Event Put(long revision) =>
        new()
        {
            Kv = new() { Key = ByteString.CopyFromUtf8("key"), ModRevision = revision },
        };
}
