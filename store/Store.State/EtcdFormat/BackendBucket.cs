namespace Store.State.EtcdFormat;

/// <summary>
/// A bucket of etcd's backend, which is a named set of sorted key-value pairs. The pairs can be enumerated repeatedly
/// with the same result, but each enumeration of the key bucket may cost a pass over all data. The memory of a pair in
/// that bucket is valid only until the next pair is requested.
/// </summary>
public sealed record BackendBucket(string Name, IEnumerable<BackendPair> Pairs);

public readonly record struct BackendPair(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value)
{
    /// <summary>Returns a pair that stays valid after its enumeration has moved on.</summary>
    public BackendPair Copy() => new(Key.ToArray(), Value.ToArray());
}

/// <summary>
/// The exception that is thrown when a backend is not valid etcd data. The message describes the problem in one line.
/// </summary>
public sealed class BackendFormatException(string message) : Exception(message);
