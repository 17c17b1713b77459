using Google.Protobuf;
using Store.Node.Persistence;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State;
using Store.Storage;
using Xunit;

namespace Store.Server.Tests;

/// <summary>A large store has a saved index whenever it starts, so that it never reads all of its values.</summary>
public sealed class EngineFlusherTests : IDisposable
{
    const int KeysOfEntry = 100;

    /// <summary>More than a start may read, however many keys there are.</summary>
    const int ManyKeys = (int)IndexAge.RowsToReadMax * 6 / 5;

    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory();
    readonly RocksEngine engine;
    readonly StateMachine state;
    readonly EngineFlusher flusher;
    Exception? failure;

    public EngineFlusherTests()
    {
        engine = RocksEngine.Open(folder.FullName, new());
        state = StateMachine.Open(engine, new());
        flusher = new(engine, state.View, TimeProvider.System, _ => { }, e => failure = e, e => failure = e);
        flusher.Start();
    }

    public void Dispose()
    {
        flusher.Dispose();
        engine.Dispose();
        folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Compaction_deletes_nothing_until_an_index_is_saved_that_does_not_need_it()
    {
        Write(ManyKeys);
        CompactAll();
        Assert.Equal(Revision.None, flusher.DeletableUpTo());
        await SavedAsync();
        Delete();

        Assert.False(state.IsCompacting);
        Assert.Equal(0, RowsReadByAStart());
    }

    [Fact]
    public async Task Compactions_that_follow_each_other_delete_up_to_the_saved_index()
    {
        Write(ManyKeys);
        CompactAll();
        await SavedAsync();
        flusher.Dispose();
        Write(KeysOfEntry);
        CompactAll();
        Delete();

        Assert.Equal((ManyKeys, true), (state.CompactionVisits, state.IsCompacting));
        Assert.Equal(KeysOfEntry, RowsReadByAStart());
    }

    [Fact]
    public void Compaction_of_a_small_store_does_not_wait()
    {
        Write(1_000);
        CompactAll();
        Assert.Null(flusher.DeletableUpTo());
    }

    [Fact]
    public void A_member_that_stops_in_order_reads_no_rows_at_its_next_start()
    {
        Write(ManyKeys);
        flusher.Dispose();
        flusher.SaveForNextStart();

        Assert.Equal(0, RowsReadByAStart());
    }

    void CompactAll() => Apply(new() { Compaction = new() { Revision = state.View.Revision.Value } });

    async Task SavedAsync()
    {
        while (flusher.DeletableUpTo() is not null && failure is null)
            await Task.Delay(1, TestContext.Current.CancellationToken);
    }

    void Delete()
    {
        while (state.CompactSome(10_000, flusher.DeletableUpTo())) { }
        engine.Flush();
    }

    long RowsReadByAStart()
    {
        Assert.Null(failure);
        using var durable = RocksEngine.OpenReadOnly(folder.FullName, new());
        var view = StateMachine.Open(durable, new()).View;
        Assert.Equal(ManyKeys, view.KeyCount);
        return view.RowsIndexed;
    }

    void Write(int keys)
    {
        foreach (var numbers in Enumerable.Range(0, keys).Chunk(KeysOfEntry))
        {
            var puts = numbers.Select(n => new RequestOp
            {
                RequestPut = new() { Key = ByteString.CopyFromUtf8($"k{n}") },
            });
            Apply(new() { Txn = new() { Success = { puts } } });
        }
    }

    void Apply(Command command)
    {
        state.Apply([new(new(1), state.Applied.Next, EntryKind.Normal, command.ToByteArray())]);
        flusher.Applied(state.View);
    }
}
