using System.Collections.Concurrent;
using Store.Backup.Targets;

namespace Store.Backup.Tests;

/// <summary>
/// An in-memory backup target. Tests can copy or damage its objects, count its operations and simulate a process crash.
/// </summary>
sealed class MemoryTarget : IBackupTarget
{
    int operations;

    public MemoryTarget(MemoryTarget? copied = null) => Objects = new(copied?.Objects ?? [], StringComparer.Ordinal);

    public ConcurrentDictionary<string, byte[]> Objects { get; }

    /// <summary>The names of objects that are listed but cannot be read.</summary>
    public HashSet<string> Lost { get; } = new(StringComparer.Ordinal);

    /// <summary>The downloads so far.</summary>
    public ConcurrentQueue<(string Name, int Bytes)> Reads { get; } = [];

    public string Location { get; init; } = "memory";

    public int Operations => operations;

    /// <summary>
    /// The 1-based number of the operation at which the process crashes, or <c>null</c> for no crash.
    /// </summary>
    public int? CrashesAt { get; init; }

    /// <summary>Whether the operation at <see cref="CrashesAt"/> completes before the crash.</summary>
    public bool CrashesAfter { get; init; }

    /// <summary>Runs when an object is about to be stored, like another agent during the upload.</summary>
    public Action<string>? BeforePut { get; set; }

    /// <summary>Runs when an object is about to be deleted.</summary>
    public Action<string>? BeforeDelete { get; set; }

    public Task PutAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        Run(() =>
        {
            BeforePut?.Invoke(name);
            Objects[name] = content.ToArray();
            return true;
        });

    public Task<bool> PutNewAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        Run(() =>
        {
            BeforePut?.Invoke(name);
            return Objects.TryAdd(name, content.ToArray());
        });

    public async Task<byte[]?> GetAsync(string name, int maxBytes, CancellationToken cancellationToken)
    {
        var content = await GetAsync(name, from: 0, int.MaxValue, cancellationToken);
        return content?.Length > maxBytes ? throw IBackupTarget.TooLarge(Location, name, maxBytes) : content;
    }

    public async Task<byte[]?> GetAsync(string name, long from, int bytes, CancellationToken cancellationToken)
    {
        if (await Run(() => Lost.Contains(name) ? null : Objects.GetValueOrDefault(name)) is not { } content)
            return null;
        var range = content[(int)Math.Min(from, content.Length)..(int)Math.Min(from + bytes, content.Length)];
        Reads.Enqueue((name, range.Length));
        return range;
    }

    public Task<IReadOnlyList<StoredObject>> ListAsync(string prefix, CancellationToken cancellationToken) =>
        Run<IReadOnlyList<StoredObject>>(() =>
            [
                .. Objects
                    .Where(stored => stored.Key.StartsWith(prefix, StringComparison.Ordinal))
                    .Select(stored => new StoredObject(stored.Key, stored.Value.Length, DateTimeOffset.UnixEpoch)),
            ]
        );

    public Task DeleteAsync(string name, CancellationToken cancellationToken) =>
        Run(() =>
        {
            BeforeDelete?.Invoke(name);
            return Objects.TryRemove(name, out _);
        });

    public void Dispose() { }

    Task<T> Run<T>(Func<T> operation)
    {
        var number = Interlocked.Increment(ref operations);
        if (number < CrashesAt || CrashesAt is null)
            return Task.FromResult(operation());
        if (number == CrashesAt && CrashesAfter)
            operation();
        return Task.FromException<T>(new SimulatedCrashException());
    }

    public sealed class SimulatedCrashException : Exception;
}
