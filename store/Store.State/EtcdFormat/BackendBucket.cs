namespace Store.State.EtcdFormat;

/// <summary>
/// A bucket of etcd's backend, which is a named set of sorted key-value pairs. The pairs can be enumerated repeatedly
/// with the same result.
/// </summary>
public sealed record BackendBucket(string Name, IEnumerable<BackendPair> Pairs);

public readonly record struct BackendPair(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value);

/// <summary>
/// The exception that is thrown when a backend is not valid etcd data. The message describes the problem in one line.
/// </summary>
public sealed class BackendFormatException(string message) : Exception(message);
