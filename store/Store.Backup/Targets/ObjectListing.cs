namespace Store.Backup.Targets;

/// <summary>
/// Collects the pages of an object listing. It limits the size and the number of pages, and rejects names outside the
/// requested prefix.
/// </summary>
/// <param name="location">The location to use in error messages.</param>
/// <param name="root">The prefix to remove from the server's keys to obtain object names.</param>
/// <param name="requestedPrefix">The requested key prefix.</param>
sealed class ObjectListing(string location, string root, string requestedPrefix)
{
    /// <summary>
    /// The maximum total length of all object names. It is twice the length needed by a backup location that has
    /// reached the limit on total manifest size.
    /// </summary>
    const long MaxNameChars = 256 << 20;

    /// <summary>
    /// The maximum number of consecutive empty pages. Azure returns empty pages after many blobs were deleted.
    /// </summary>
    const int MaxEmptyPages = 1000;

    readonly Dictionary<string, StoredObject> found = new(StringComparer.Ordinal);
    long nameChars;
    int previousCount;
    int emptyPages;
    string? last;

    public IReadOnlyList<StoredObject> All => [.. found.Values];

    /// <summary>Adds an object to the listing.</summary>
    /// <exception cref="BackupException">
    /// The object is outside the requested prefix, or the listing is too large.
    /// </exception>
    public void Add(string? key, long bytes, DateTimeOffset modified)
    {
        if (key is null || bytes < 0 || !key.StartsWith(requestedPrefix, StringComparison.Ordinal))
            throw InvalidListing("it contains an object that was not requested");
        nameChars += key.Length;
        if (nameChars > MaxNameChars)
            throw InvalidListing("it is too large");
        var name = key[root.Length..];
        found[name] = new(name, bytes, modified);
    }

    /// <summary>Validates and returns the continuation token for the next page.</summary>
    /// <param name="next">The continuation token that the server returned.</param>
    /// <exception cref="BackupException">The listing is not making progress.</exception>
    public string Continue(string? next)
    {
        emptyPages = found.Count == previousCount ? emptyPages + 1 : 0;
        previousCount = found.Count;
        if (string.IsNullOrEmpty(next) || next == last || emptyPages > MaxEmptyPages)
            throw InvalidListing("the pagination does not terminate");
        last = next;
        return next;
    }

    BackupException InvalidListing(string reason) =>
        new(
            BackupFailure.Unreachable,
            $"{location}: the server returned an invalid object listing: {reason}; check that the endpoint is an object"
                + $" storage server"
        );
}
