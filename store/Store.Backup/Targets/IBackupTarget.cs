using Store.Client;

namespace Store.Backup.Targets;

/// <summary>An entry in an object listing.</summary>
/// <param name="Modified">The modification time according to the storage server's clock.</param>
public readonly record struct StoredObject(string Name, long Bytes, DateTimeOffset Modified);

/// <summary>
/// Stores backups as objects that have path-like names and are written atomically. Failures are thrown as
/// <see cref="BackupException"/>. An operation that reports a failure may still have taken effect.
/// </summary>
public interface IBackupTarget : IDisposable
{
    /// <summary>The location of the target, for display.</summary>
    string Location { get; }

    /// <summary>Writes an object. The object is durable when the task completes.</summary>
    Task PutAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken);

    /// <summary>
    /// Writes an object unless it already exists. Returns <c>false</c> without writing if it exists. A server that has
    /// no conditional writes replaces the object instead, and returns <c>true</c>.
    /// </summary>
    Task<bool> PutNewAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken);

    /// <summary>
    /// Reads an object, or returns <c>null</c> if it does not exist. The size is limited because anyone with write
    /// access to the location can store arbitrary data there.
    /// </summary>
    /// <exception cref="BackupException">The object is larger than <paramref name="maxBytes"/>.</exception>
    Task<byte[]?> GetAsync(string name, int maxBytes, CancellationToken cancellationToken);

    /// <summary>
    /// Reads part of an object, starting at an offset. The <paramref name="bytes"/> argument is the maximum length to
    /// read. Use this overload for objects that may not fit in memory. Returns <c>null</c> if the object does not
    /// exist.
    /// </summary>
    async Task<byte[]?> GetAsync(string name, long from, int bytes, CancellationToken cancellationToken) =>
        await GetAsync(name, int.MaxValue, cancellationToken) is { } content
            ? content[(int)Math.Min(from, content.Length)..(int)Math.Min(from + bytes, content.Length)]
            : null;

    static BackupException TooLarge(string location, string name, int maxBytes) =>
        new(
            BackupFailure.Damaged,
            $"{location}: the object {UntrustedText.Name(name)} is damaged: it exceeds the limit of {maxBytes} bytes"
        );

    /// <summary>Lists the objects with a name prefix, in no particular order.</summary>
    Task<IReadOnlyList<StoredObject>> ListAsync(string prefix, CancellationToken cancellationToken);

    /// <summary>
    /// Like <see cref="ListAsync(string, CancellationToken)"/>, but only for names that sort after another. The time
    /// does not depend on the objects and delete markers before that name.
    /// </summary>
    async Task<IReadOnlyList<StoredObject>> ListAsync(
        string prefix,
        string after,
        CancellationToken cancellationToken
    ) =>
        [
            .. (await ListAsync(prefix, cancellationToken)).Where(stored =>
                string.CompareOrdinal(stored.Name, after) > 0
            ),
        ];

    /// <summary>Returns the names, without slashes, of the directories directly below a prefix.</summary>
    /// <param name="prefix">An empty string, or a name that ends with a slash.</param>
    async Task<IReadOnlyList<string>> ListDirectoriesAsync(string prefix, CancellationToken cancellationToken) =>
        [
            .. (await ListAsync(prefix, cancellationToken))
                .Select(stored => stored.Name[prefix.Length..].Split('/', 2))
                .Where(path => path.Length == 2)
                .Select(path => path[0])
                .Distinct(),
        ];

    /// <summary>
    /// Looks for manifests that were deleted or overwritten but still have an older version, and returns a time at
    /// which they were current, for --location-as-of. The search is bounded, so with very many versions a later time
    /// may offer newer backups. Returns <c>null</c> if there are none, or if versions may not be listed.
    /// </summary>
    Task<DateTimeOffset?> FindHiddenVersionAsync(CancellationToken cancellationToken) =>
        Task.FromResult<DateTimeOffset?>(null);

    /// <summary>Deletes an object. Does nothing if the object does not exist.</summary>
    Task DeleteAsync(string name, CancellationToken cancellationToken);
}
