namespace Store.Agent;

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

    /// <summary>Null when there is no such object.</summary>
    Task<byte[]?> GetAsync(string name, CancellationToken cancellationToken);

    /// <summary>Not more of it than that: whoever can write to the location can put anything there.</summary>
    /// <exception cref="BackupException">Damaged: it is larger.</exception>
    async Task<byte[]?> GetAsync(string name, int bytesMax, CancellationToken cancellationToken) =>
        await GetAsync(name, cancellationToken) is var content && content?.Length > bytesMax
            ? throw TooLarge(Location, name, bytesMax)
            : content;

    /// <summary>A piece of an object that may be too large for memory: what there is from there on, and not more than
    /// that. Null when there is no such object.</summary>
    async Task<byte[]?> GetAsync(string name, long from, int bytes, CancellationToken cancellationToken) =>
        await GetAsync(name, cancellationToken) is { } content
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
