using Google.Protobuf;
using Store.Node.Persistence;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft.Log;
using Store.State.Mvcc;
using Store.State.StateMachines;
using Store.Storage.Engine;
using Xunit;

namespace Store.Server.Tests;

/// <summary>
/// Verifies that a large store always has a saved index at startup, so that it never has to read all of its values.
/// </summary>
public sealed class EngineFlusherTests : IDisposable
{
    const int KeysPerEntry = 100;

    /// <summary>
    /// A number of keys that is large enough to require a saved index. It exceeds the number of rows that a member may
    /// read at startup, including the extra rows that are allowed for larger stores.
    /// </summary>
    const int ManyKeys = (int)IndexAge.MaxRowsToRead * 6 / 5;

    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory();
    readonly RocksEngine engine;
    readonly StateMachine state;
    readonly EngineFlusher flusher;
    Exception? failure;

    public EngineFlusherTests()
    {
        engine = RocksEngine.Open(directory.FullName, new());
        state = StateMachine.Open(engine, new());
        flusher = new(engine, state.View, TimeProvider.System, _ => { }, e => failure = e, e => failure = e);
        flusher.Start();
    }

    public void Dispose()
    {
        flusher.Dispose();
        engine.Dispose();
        directory.Delete(recursive: true);
    }

    [Fact]
    [Tier2]
    public async Task Compaction_deletes_no_rows_until_an_index_that_does_not_need_them_is_saved()
    {
        Write(ManyKeys);
        CompactAll();
        Assert.Equal(Revision.None, flusher.DeletableUpTo());
        await WaitUntilSavedAsync();
        Delete();

        Assert.False(state.IsCompacting);
        Assert.Equal(0, RowsReadAtStartup());
    }

    [Fact]
    [Tier2]
    public async Task Consecutive_compactions_delete_rows_only_up_to_the_saved_index()
    {
        Write(ManyKeys);
        CompactAll();
        await WaitUntilSavedAsync();
        flusher.Dispose();
        Write(KeysPerEntry);
        CompactAll();
        Delete();

        Assert.Equal((ManyKeys, true), (state.CompactionVisits, state.IsCompacting));
        Assert.Equal(KeysPerEntry, RowsReadAtStartup());
    }

    [Fact]
    public void Compaction_of_a_small_store_does_not_wait_for_a_saved_index()
    {
        Write(1_000);
        CompactAll();
        Assert.Null(flusher.DeletableUpTo());
    }

    [Fact]
    [Tier2]
    public void A_member_reads_no_rows_at_startup_after_a_graceful_shutdown()
    {
        Write(ManyKeys);
        flusher.Dispose();
        flusher.SaveForNextStart();

        Assert.Equal(0, RowsReadAtStartup());
    }

    [Fact]
    [Tier2]
    public void A_few_large_values_are_not_read_again_after_a_graceful_shutdown()
    {
        var value = ByteString.CopyFrom(new byte[1 << 20]);
        var keys = (int)(ManyKeys * IndexAge.BytesPerRow / value.Length);
        for (var n = 0; n < keys; n++)
            Apply(
                new()
                {
                    Put = new() { Key = ByteString.CopyFromUtf8($"k{n}"), Value = value },
                }
            );
        flusher.Dispose();
        flusher.SaveForNextStart();

        Assert.Equal(0, RowsReadAtStartup(keys));
    }

    void CompactAll() => Apply(new() { Compaction = new() { Revision = state.View.Revision.Value } });

    async Task WaitUntilSavedAsync()
    {
        await Wait.UntilAsync(() => flusher.DeletableUpTo() is null || failure is not null);
    }

    void Delete()
    {
        while (state.CompactBatch(10_000, flusher.DeletableUpTo())) { }
        engine.Flush();
    }

    long RowsReadAtStartup(int keys = ManyKeys)
    {
        Assert.Null(failure);
        using var durable = RocksEngine.OpenReadOnly(directory.FullName, new());
        var view = StateMachine.Open(durable, new()).View;
        Assert.Equal(keys, view.KeyCount);
        return view.RowsIndexed;
    }

    void Write(int keys)
    {
        foreach (var numbers in Enumerable.Range(0, keys).Chunk(KeysPerEntry))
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
        flusher.OnApplied(state.View);
    }
}
