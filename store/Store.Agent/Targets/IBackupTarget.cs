namespace Store.Agent.Targets;

/// <param name="Modified">By the clock of where it is stored.</param>
public readonly record struct StoredObject(string Name, long Bytes, DateTimeOffset Modified);

/// <summary>
/// Where backups are kept: objects with names like paths, written whole. Failures are <see cref="BackupException"/>s.
/// An operation that failed may have been done all the same.
/// </summary>
public interface IBackupTarget : IDisposable
{
    /// <summary>For people.</summary>
    string Location { get; }

    /// <summary>Durable when it returns.</summary>
    Task PutAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken);

    /// <summary>False, and nothing is written, when there is such an object already.</summary>
    Task<bool> PutNewAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken);

    /// <summary>Returns null if there is no such object. The size is limited because anyone with write access to the
    /// location can put anything there.</summary>
    /// <exception cref="BackupException">Damaged: the object is larger than <paramref name="bytesMax"/>.</exception>
    Task<byte[]?> GetAsync(string name, int bytesMax, CancellationToken cancellationToken);

    /// <summary>Reads up to <paramref name="bytes"/> from an offset, for objects that may not fit into memory. Returns
    /// null if there is no such object.</summary>
    async Task<byte[]?> GetAsync(string name, long from, int bytes, CancellationToken cancellationToken) =>
        await GetAsync(name, int.MaxValue, cancellationToken) is { } content
            ? content[(int)Math.Min(from, content.Length)..(int)Math.Min(from + bytes, content.Length)]
            : null;

    static BackupException TooLarge(string location, string name, int bytesMax) =>
        new(
            BackupFailure.Damaged,
            $"{location}: the object {UntrustedText.Name(name)} is damaged: it has more than the {bytesMax} bytes that"
                + " it may have"
        );

    /// <summary>In no particular order.</summary>
    Task<IReadOnlyList<StoredObject>> ListAsync(string prefix, CancellationToken cancellationToken);

    /// <summary>Nothing happens when there is no such object.</summary>
    Task DeleteAsync(string name, CancellationToken cancellationToken);
}
