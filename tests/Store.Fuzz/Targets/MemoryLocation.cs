using Store.Backup.Targets;

namespace Store.Fuzz;

/// <summary>A backup location that can only be read.</summary>
sealed class MemoryLocation : IBackupTarget
{
    /// <summary>The objects by name. A <c>null</c> value represents an object that is listed but missing.</summary>
    public Dictionary<string, byte[]?> Objects { get; } = new(StringComparer.Ordinal);

    string IBackupTarget.Location => "memory";

    public Task<IReadOnlyList<Backup.Targets.StoredObject>> ListAsync(
        string prefix,
        CancellationToken cancellationToken
    )
    {
        var objects = Objects
            .Where(stored => stored.Key.StartsWith(prefix, StringComparison.Ordinal))
            .Select(stored => new Backup.Targets.StoredObject(
                stored.Key,
                stored.Value?.Length ?? 0,
                DateTimeOffset.UnixEpoch
            ));
        var listing = new ObjectListing("memory", root: "", new ListingQuery(Prefix: ""));
        return Task.FromResult(
            listing.Accept(new ListingPage<Backup.Targets.StoredObject>([.. objects], [], Next: null)).Entries
        );
    }

    public Task<byte[]?> GetAsync(string name, int maxBytes, CancellationToken cancellationToken) =>
        Task.FromResult(Objects.GetValueOrDefault(name));

    public Task PutAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public Task<bool> PutNewAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public Task DeleteAsync(string name, CancellationToken cancellationToken) => throw new NotSupportedException();

    public void Dispose() { }
}
