using System.Buffers.Binary;
using Store.State;
using Store.State.Tests;

namespace Store.Simulation;

/// <summary>Corruption in the files of one state: the rows of some revisions fail their checksum. It stays with the
/// state across restarts, until a snapshot replaces it.</summary>
sealed class BitRot
{
    (long First, long Last)? block;

    public bool IsPresent => block is not null;

    /// <summary>The engine knows. Like the real marker file, this survives a restart.</summary>
    public bool IsDetected { get; private set; }

    public void Corrupt(long firstRevision, long lastRevision) => block = (firstRevision, lastRevision);

    /// <summary>Checks whole files, as the scrubber and the snapshot sender do. False if they are corrupt.</summary>
    public bool Verify() => !(IsDetected = IsPresent);

    /// <summary>A crash came before the marker file was written.</summary>
    public void Forget() => IsDetected = false;

    /// <summary>Opens the state. The start itself reads no corrupt row, as if the saved index were current.</summary>
    public StateMachine Open(MemoryEngine engine, StateOptions options)
    {
        var checkedEngine = new CheckedEngine(engine, this);
        var state = StateMachine.Open(checkedEngine, options);
        checkedEngine.IsChecking = true;
        return state;
    }

    sealed class CheckedEngine(MemoryEngine engine, BitRot rot) : IKeyValueEngine
    {
        public bool IsChecking { get; set; }

        public bool IsCorrupt => rot.IsDetected;

        public long AllocatedBytes => engine.AllocatedBytes;

        public void Write(EngineBatch batch) => engine.Write(batch);

        public byte[]? Get(Table table, ReadOnlySpan<byte> key)
        {
            var value = engine.Get(table, key);
            Check(table, key);
            return value;
        }

        public IEnumerable<EngineRow> Scan(Table table, ReadOnlyMemory<byte> from, ReadOnlyMemory<byte>? to) =>
            engine
                .Scan(table, from, to)
                .Select(row =>
                {
                    Check(table, row.Key);
                    return row;
                });

        public IEngineSnapshot Snapshot() => engine.Snapshot();

        public void Save(IEnumerable<ReadOnlyMemory<byte>> pieces) => engine.Save(pieces);

        public IEnumerable<byte[]> Saved() => engine.Saved();

        void Check(Table table, ReadOnlySpan<byte> key)
        {
            if (!IsChecking || table != Table.Revisions || rot.block is not var (first, last))
                return;
            var revision = BinaryPrimitives.ReadInt64BigEndian(key);
            if (revision < first || revision > last)
                return;
            rot.IsDetected = true;
            throw new EngineException($"checksum mismatch at revision {revision}") { IsCorruption = true };
        }
    }
}
