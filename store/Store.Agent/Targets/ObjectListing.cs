namespace Store.Agent.Targets;

/// <summary>
/// Collects the pages of an object listing. It is bounded in size and pages, and rejects names outside the requested
/// prefix.
/// </summary>
/// <param name="location">For people.</param>
/// <param name="root">What the server's names have before those of objects.</param>
/// <param name="asked">What the server's names were to begin with.</param>
sealed class ObjectListing(string location, string root, string asked)
{
    /// <summary>Of all names together: twice as many as a location has whose manifests can be held.</summary>
    const long NameCharsMax = 256 << 20;

    /// <summary>In a row: Azure sends some where much was deleted.</summary>
    const int EmptyPagesMax = 1000;

    readonly Dictionary<string, StoredObject> found = new(StringComparer.Ordinal);
    long letters;
    int before;
    int emptyPages;
    string? last;

    public IReadOnlyList<StoredObject> All => [.. found.Values];

    /// <exception cref="BackupException">Nobody asked for such an object.</exception>
    public void Add(string? key, long bytes, DateTimeOffset modified)
    {
        if (key is null || bytes < 0 || !key.StartsWith(asked, StringComparison.Ordinal))
            throw Wrong("it has something that was not asked for");
        letters += key.Length;
        if (letters > NameCharsMax)
            throw Wrong("it is longer than that of any backups");
        var name = key[root.Length..];
        found[name] = new(name, bytes, modified);
    }

    /// <param name="next">Where the server says that the list goes on.</param>
    /// <exception cref="BackupException">It would go on for ever.</exception>
    public string Continue(string? next)
    {
        emptyPages = found.Count == before ? emptyPages + 1 : 0;
        before = found.Count;
        if (string.IsNullOrEmpty(next) || next == last || emptyPages > EmptyPagesMax)
            throw Wrong("it has no end");
        last = next;
        return next;
    }

    BackupException Wrong(string how) =>
        new(
            BackupFailure.Unreachable,
            $"{location}: the server's list of objects cannot be used: {how}; does a server of objects answer there?"
        );
}
