using System.Buffers.Binary;
using Store.State.Engine;
using Store.State.StateMachines;

namespace Store.Simulation;

/// <summary>
/// Simulates corruption in the files of one member's state: the rows of some revisions fail their checksum. The
/// corruption persists across restarts until a snapshot replaces the state.
/// </summary>
sealed class BitRot
{
    (long First, long Last)? block;

    public bool IsPresent => block is not null;

    /// <summary>
    /// Whether the engine has detected the corruption. Like the real marker file, this flag survives a restart.
    /// </summary>
    public bool IsDetected { get; private set; }

    public void Corrupt(long firstRevision, long lastRevision) => block = (firstRevision, lastRevision);

    /// <summary>
    /// Verifies whole files, as the scrubber and the snapshot sender do. Returns <c>false</c> if they are corrupt.
    /// </summary>
    public bool Verify() => !(IsDetected = IsPresent);

    /// <summary>Simulates a crash before the marker file was written.</summary>
    public void LoseMarker() => IsDetected = false;

    /// <summary>
    /// Opens the state. The corrupt rows are not read during startup, which simulates an up-to-date saved index.
    /// </summary>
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

        public void Save(IEnumerable<ReadOnlyMemory<byte>> chunks) => engine.Save(chunks);

        public IEnumerable<byte[]> ReadSaved() => engine.ReadSaved();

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
