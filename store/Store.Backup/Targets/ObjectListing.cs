namespace Store.Backup.Targets;

/// <summary>
/// Validates the pages of one listing and turns their keys into object names. It limits the size and the number of
/// pages, and rejects keys outside the requested prefix.
/// </summary>
/// <param name="location">The location to use in error messages.</param>
/// <param name="root">The prefix to remove from the server's keys to obtain object names.</param>
sealed class ObjectListing(string location, string root, ListingQuery query)
{
    /// <summary>
    /// The maximum total length of all object names. It is twice the length needed by a backup location that has
    /// reached the limit on total manifest size.
    /// </summary>
    const long MaxNameChars = 256 << 20;

    /// <summary>
    /// The maximum number of versions, which is several years of backups without a lifecycle rule. Unlike objects,
    /// versions are not kept in memory.
    /// </summary>
    const long MaxVersions = 100_000_000;

    /// <summary>
    /// The maximum number of consecutive pages that do not advance. Azure returns empty pages after many blobs were
    /// deleted.
    /// </summary>
    const int MaxEmptyPages = 1000;

    long nameChars;
    long versions;
    int emptyPages;
    string? lastToken;
    (object? Entry, string? Directory) lastEnd;

    /// <summary>Returns a page with names relative to the location, and directories relative to the prefix.</summary>
    /// <exception cref="BackupException">The page is invalid, or the listing is too large or does not end.</exception>
    public ListingPage<StoredObject> Accept(ListingPage<StoredObject> page)
    {
        var objects = page
            .Entries.Where(stored => IsRequested(stored.Name, stored.Bytes))
            .Select(stored => stored with { Name = stored.Name[root.Length..] })
            .ToList();
        nameChars += page.Entries.Sum(stored => (long)stored.Name.Length);
        return Continue(page, objects);
    }

    /// <inheritdoc cref="Accept(ListingPage{StoredObject})"/>
    public ListingPage<ObjectVersion> Accept(ListingPage<ObjectVersion> page)
    {
        var found = page
            .Entries.Where(version => IsRequested(version.Name, version.Bytes))
            .Select(version => version with { Name = version.Name[root.Length..] })
            .ToList();
        versions += page.Entries.Count;
        return Continue(page, found);
    }

    /// <summary>Throws if the names that a listing keeps in memory exceed the size limit.</summary>
    public static void RequireBounded(string location, long nameChars)
    {
        if (nameChars > MaxNameChars)
            throw InvalidListing(location, "it is too large");
    }

    bool IsRequested(string? key, long bytes)
    {
        if (key is null || bytes < 0 || !key.StartsWith(query.Prefix, StringComparison.Ordinal))
            throw InvalidListing(location, "it contains an object that was not requested");
        return query.After is null || string.CompareOrdinal(key, query.After) > 0;
    }

    ListingPage<T> Continue<T>(ListingPage<T> page, List<T> entries)
    {
        var directories = page
            .Directories.Where(key => IsRequested(key, bytes: 0))
            .Select(key => key[query.Prefix.Length..].Split('/')[0])
            .ToList();
        nameChars += page.Directories.Sum(key => (long)key.Length);
        RequireBounded(location, nameChars);
        if (versions > MaxVersions)
            throw InvalidListing(location, "it is too large");

        (object? Entry, string? Directory) end = (
            page.Entries is [.., var entry] ? entry : null,
            page.Directories is [.., var directory] ? directory : null
        );
        emptyPages = end is (null, null) || end.Equals(lastEnd) ? emptyPages + 1 : 0;
        if (page.Next is { } next && (next.Length == 0 || next == lastToken || emptyPages > MaxEmptyPages))
            throw InvalidListing(location, "the pagination does not terminate");
        lastEnd = end;
        lastToken = page.Next;
        return new(entries, directories, page.Next);
    }

    static BackupException InvalidListing(string location, string reason) =>
        new(
            BackupFailure.Unreachable,
            $"{location}: the server returned an invalid object listing: {reason}; check that the endpoint is an object"
                + $" storage server"
        );
}
