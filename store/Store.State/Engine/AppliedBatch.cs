using System.Buffers.Binary;
using System.Numerics;

namespace Store.State.Engine;

/// <summary>
/// Collects the engine writes for one batch of applied entries and adds each write to the running state hash. The hash
/// follows log order and does not depend on how entries are grouped into batches.
/// </summary>
sealed class AppliedBatch
{
    public EngineBatch Writes { get; } = new();

    public ulong Hash { get; set; }

    public void Put(Table table, byte[] key, ReadOnlyMemory<byte> value)
    {
        Writes.Put(table, key, value);
        HashPut(key, value.Span);
    }

    /// <summary>Adds a put to the hash that reaches the engine in another way.</summary>
    public void HashPut(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => Hash = Fold(Fold(Hash, key), value);

    public void Delete(Table table, byte[] key)
    {
        Writes.Delete(table, key);
        Hash = Fold(Hash ^ 1, key);
    }

    /// <summary>
    /// Folds bytes into the hash with one multiplication and rotation per word, which costs a few hundred cycles per
    /// kilobyte. The function must never change, or members in a mixed-version cluster would appear to have diverged.
    /// It detects accidental differences and is not cryptographic.
    /// </summary>
    public static ulong Fold(ulong hash, ReadOnlySpan<byte> bytes)
    {
        const ulong Multiplier = 0x9E37_79B9_7F4A_7C15;
        hash = (hash ^ (ulong)bytes.Length) * Multiplier;
        for (; bytes.Length >= 8; bytes = bytes[8..])
            hash = BitOperations.RotateLeft(hash ^ BinaryPrimitives.ReadUInt64LittleEndian(bytes), 29) * Multiplier;
        foreach (var b in bytes)
            hash = BitOperations.RotateLeft(hash ^ b, 29) * Multiplier;
        return hash;
    }
}
