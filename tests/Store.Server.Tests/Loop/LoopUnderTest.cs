using Microsoft.Extensions.Logging.Abstractions;
using Store.Config;
using Store.Net.Dialing;
using Store.Node.Bootstrap;
using Store.Node.Loop;
using Store.Node.Peers;
using Store.Node.Persistence;
using Store.State.Engine;
using Store.State.Replicas;
using Store.State.StateMachines;
using Store.Storage.Engine;

namespace Store.Server.Tests;

/// <summary>
/// Runs a member's replica loop and WAL without sockets. Tests can observe the engine's reads and writes. The value
/// cache is disabled.
/// </summary>
sealed class LoopUnderTest : IAsyncDisposable
{
    readonly BootedStorage storage;
    readonly LogWriter writer;
    readonly ITimer monitor;

    LoopUnderTest(ServerOptions options, BootedStorage storage, HttpDialer tls, TimeProvider time)
    {
        var logger = NullLogger.Instance;
        (Options, this.storage) = (options, storage);
        Identity = new(storage.ClusterId, storage.Self, options.Name);
        Engine = new(storage.Engine);
        Network = new(storage.ClusterId, storage.Self, options.InitialAdvertisePeerUrls, tls, time, logger);
        writer = new(storage.Log, sequence => Loop!.Persisted(sequence), _ => { });
        var state = StateMachine.Open(Engine, new() { ValueCacheBytes = 0 });
        var replica = new Replica(options.ToReplicaOptions(storage.Self), storage.Start, state, new Random(1));
        Loop = new(replica, writer, Network, options, time, logger);
        writer.Start();
        Loop.Start();
        monitor = time.CreateTimer(_ => Loop.Monitor(), null, options.HeartbeatInterval, options.HeartbeatInterval);
    }

    public ServerOptions Options { get; }

    public MemberIdentity Identity { get; }

    public ObservedEngine Engine { get; }

    public PeerNetwork Network { get; }

    public ReplicaLoop Loop { get; }

    public static async Task<LoopUnderTest> StartAsync(ServerOptions options, TimeProvider time)
    {
        var logger = NullLogger.Instance;
        var tls = new HttpDialer(null, from: null, logger);
        var storage = await BootedStorage.OpenAsync(
            options,
            tls,
            TimeProvider.System,
            logger,
            NodeCluster.Cancellation
        );
        return new(options, storage, tls, time);
    }

    public async ValueTask DisposeAsync()
    {
        await monitor.DisposeAsync();
        Loop.Dispose();
        await Network.DisposeAsync();
        writer.Dispose();
        storage.Log.Dispose();
        storage.Engine.Dispose();
        storage.Data.Dispose();
    }

    internal sealed class ObservedEngine(RocksEngine engine) : IKeyValueEngine
    {
        int rowsRead;

        /// <summary>The number of point reads from the revisions table, across all threads.</summary>
        public int RowsRead => Volatile.Read(ref rowsRead);

        /// <summary>A callback that runs on the loop's thread before each write.</summary>
        public Action Writing { get; set; } = () => { };

        public long AllocatedBytes => engine.AllocatedBytes;

        public void Write(EngineBatch batch)
        {
            Writing();
            engine.Write(batch);
        }

        public byte[]? Get(Table table, ReadOnlySpan<byte> key)
        {
            if (table == Table.Revisions)
                Interlocked.Increment(ref rowsRead);
            return engine.Get(table, key);
        }

        public IEnumerable<EngineRow> Scan(Table table, ReadOnlyMemory<byte> from, ReadOnlyMemory<byte>? to) =>
            engine.Scan(table, from, to);

        public IEngineSnapshot Snapshot() => engine.Snapshot();

        public void Save(IEnumerable<ReadOnlyMemory<byte>> chunks) => engine.Save(chunks);

        public IEnumerable<byte[]> ReadSaved() => engine.ReadSaved();
    }
}
