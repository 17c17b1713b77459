using System.Runtime.CompilerServices;

namespace Store.Backup.Targets;

/// <summary>
/// The base class of the targets in object storage, which implements retries, size limits and pagination. Subclasses
/// send the individual requests.
/// </summary>
public abstract class ObjectStoreTarget : IBackupTarget
{
    /// <summary>The largest buffer that is allocated on the server's word, before any data has arrived.</summary>
    const int MaxInitialBodyBytes = 32 << 20;

    readonly LocationOptions.Server options;
    readonly RequestRetrier requests;

    private protected ObjectStoreTarget(string location, LocationOptions.Server options, ServerConnector connector)
    {
        Location = location;
        this.options = options;
        Connector = connector;
        requests = new(location, options, connector, FailureOf);
    }

    /// <summary>Reads a response body with the length that the server declared.</summary>
    private protected delegate Task<byte[]> BodyReader(Stream body, long length, CancellationToken timeout);

    public string Location { get; }

    private protected ServerConnector Connector { get; }

    public Task PutAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        requests.RunAsync(
            timeout => UploadAsync(options.KeyOf(name), content, ifAbsent: false, timeout),
            cancellationToken
        );

    public Task<bool> PutNewAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        requests.RunAsync(
            timeout => UploadAsync(options.KeyOf(name), content, ifAbsent: true, timeout),
            cancellationToken
        );

    public Task<byte[]?> GetAsync(string name, int maxBytes, CancellationToken cancellationToken) =>
        GetVersionAsync(name, version: null, maxBytes, cancellationToken);

    public Task<byte[]?> GetAsync(string name, long from, int bytes, CancellationToken cancellationToken) =>
        GetVersionAsync(name, version: null, from, bytes, cancellationToken);

    public Task<IReadOnlyList<StoredObject>> ListAsync(string prefix, CancellationToken cancellationToken) =>
        ListObjectsAsync(QueryOf(prefix, after: null), cancellationToken);

    public Task<IReadOnlyList<StoredObject>> ListAsync(
        string prefix,
        string after,
        CancellationToken cancellationToken
    ) => ListObjectsAsync(QueryOf(prefix, after), cancellationToken);

    public Task<IReadOnlyList<string>> ListDirectoriesAsync(string prefix, CancellationToken cancellationToken) =>
        DirectoriesOfAsync(ObjectPagesAsync(new(options.KeyOf(prefix), IsDelimited: true), cancellationToken));

    public async Task<DateTimeOffset?> FindHiddenVersionAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await HiddenBackups.FindAsync(this, cancellationToken);
        }
        catch (BackupException e)
            when (e.Failure == BackupFailure.Denied || (e.InnerException is { } cause && IsUnsupported(cause)))
        {
            return null;
        }
    }

    public Task DeleteAsync(string name, CancellationToken cancellationToken) =>
        requests.RunAsync(
            async timeout =>
            {
                await RemoveAsync(options.KeyOf(name), timeout);
                return true;
            },
            cancellationToken
        );

    public abstract void Dispose();

    internal Task<byte[]?> GetVersionAsync(
        string name,
        string? version,
        int maxBytes,
        CancellationToken cancellationToken
    )
    {
        BodyReader read = (body, length, timeout) =>
            length > maxBytes
                ? throw IBackupTarget.TooLarge(Location, name, maxBytes)
                : ReadBodyAsync(body, length, timeout);
        return requests.RunAsync(
            timeout => DownloadAsync(options.KeyOf(name), version, range: null, read, timeout),
            cancellationToken
        );
    }

    internal Task<byte[]?> GetVersionAsync(
        string name,
        string? version,
        long from,
        int bytes,
        CancellationToken cancellationToken
    )
    {
        BodyReader read = (body, length, timeout) => ReadBodyAsync(body, Math.Min(length, bytes), timeout);
        return requests.RunAsync(
            timeout => DownloadAsync(options.KeyOf(name), version, (from, bytes), read, timeout),
            cancellationToken
        );
    }

    internal Task<bool> KeepsVersionsAsync(CancellationToken cancellationToken) =>
        requests.RunAsync(IsVersionedAsync, cancellationToken);

    /// <summary>Lists the directories below a prefix that contain any version or delete marker.</summary>
    internal Task<IReadOnlyList<string>> ListVersionedDirectoriesAsync(
        string prefix,
        CancellationToken cancellationToken
    ) => DirectoriesOfAsync(VersionPagesAsync(new(options.KeyOf(prefix), IsDelimited: true), cancellationToken));

    /// <summary>Lists the objects that have versions in the order of their names, reading pages on demand.</summary>
    internal async IAsyncEnumerable<(string Name, VersionHistory History)> ListHistoriesAsync(
        string prefix,
        string? after,
        DateTimeOffset time,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        string? name = null;
        var history = new VersionHistory(time);
        await foreach (var page in VersionPagesAsync(QueryOf(prefix, after), cancellationToken))
        {
            // Some servers put the delete markers of a page apart from its versions.
            foreach (var version in page.Entries.OrderBy(version => version.Name, StringComparer.Ordinal))
            {
                if (name is not null && name != version.Name)
                {
                    yield return (name, history);
                    history = new(time);
                }
                name = version.Name;
                history.Add(version);
            }
        }
        if (name is not null)
            yield return (name, history);
    }

    /// <summary>Uploads an object.</summary>
    /// <returns><c>false</c> if <paramref name="ifAbsent"/> is set and the object exists.</returns>
    private protected abstract Task<bool> UploadAsync(
        string key,
        ReadOnlyMemory<byte> content,
        bool ifAbsent,
        CancellationToken timeout
    );

    /// <summary>Downloads an object or a range of it.</summary>
    /// <param name="version">An <see cref="ObjectVersion.Id"/>, or <c>null</c> for the current version.</param>
    /// <returns>
    /// The content, which is empty for a range beyond the end, or <c>null</c> if the object does not exist.
    /// </returns>
    private protected abstract Task<byte[]?> DownloadAsync(
        string key,
        string? version,
        (long From, int Bytes)? range,
        BodyReader read,
        CancellationToken timeout
    );

    /// <summary>Requests one page of current objects. Their names are whole keys.</summary>
    /// <param name="page">The continuation token, or <c>null</c> for the first page.</param>
    private protected abstract Task<ListingPage<StoredObject>> ListPageAsync(
        ListingQuery query,
        string? page,
        CancellationToken timeout
    );

    /// <summary>Like <see cref="ListPageAsync"/>, but for all versions and delete markers.</summary>
    private protected abstract Task<ListingPage<ObjectVersion>> ListVersionsPageAsync(
        ListingQuery query,
        string? page,
        CancellationToken timeout
    );

    /// <summary>Returns whether the bucket keeps, or once kept, the versions of deleted and replaced objects.</summary>
    private protected abstract Task<bool> IsVersionedAsync(CancellationToken timeout);

    private protected abstract Task RemoveAsync(string key, CancellationToken timeout);

    /// <summary>Classifies an SDK exception. Returns <c>null</c> for any other exception.</summary>
    private protected abstract RequestFailure? FailureOf(Exception e);

    /// <summary>Returns whether an SDK exception means that the server does not implement a request.</summary>
    private protected virtual bool IsUnsupported(Exception e) => false;

    ListingQuery QueryOf(string prefix, string? after) =>
        new(options.KeyOf(prefix), string.CompareOrdinal(after, prefix) < 0 ? null : options.KeyOf(after!));

    async Task<IReadOnlyList<StoredObject>> ListObjectsAsync(ListingQuery query, CancellationToken cancellationToken)
    {
        var found = new Dictionary<string, StoredObject>(StringComparer.Ordinal);
        await foreach (var page in ObjectPagesAsync(query, cancellationToken))
        {
            foreach (var stored in page.Entries)
                found[stored.Name] = stored;
        }
        return [.. found.Values];
    }

    static async Task<IReadOnlyList<string>> DirectoriesOfAsync<T>(IAsyncEnumerable<ListingPage<T>> pages) =>
        await pages.SelectMany(page => page.Directories).Distinct(StringComparer.Ordinal).ToListAsync();

    IAsyncEnumerable<ListingPage<StoredObject>> ObjectPagesAsync(
        ListingQuery query,
        CancellationToken cancellationToken
    ) =>
        PagesAsync<StoredObject>(
            (page, timeout) => ListPageAsync(query, page, timeout),
            ListingOf(query).Accept,
            cancellationToken
        );

    IAsyncEnumerable<ListingPage<ObjectVersion>> VersionPagesAsync(
        ListingQuery query,
        CancellationToken cancellationToken
    ) =>
        PagesAsync<ObjectVersion>(
            (page, timeout) => ListVersionsPageAsync(query, page, timeout),
            ListingOf(query).Accept,
            cancellationToken
        );

    ObjectListing ListingOf(ListingQuery query) => new(Location, options.KeyOf(""), query);

    async IAsyncEnumerable<ListingPage<T>> PagesAsync<T>(
        Func<string?, CancellationToken, Task<ListingPage<T>>> request,
        Func<ListingPage<T>, ListingPage<T>> accept,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        string? token = null;
        do
        {
            var page = accept(await requests.RunAsync(timeout => request(token, timeout), cancellationToken));
            yield return page;
            token = page.Next;
        } while (token is not null);
    }

    /// <summary>Reads a response body. A truncated body counts as a failed request, not as a damaged object.</summary>
    static async Task<byte[]> ReadBodyAsync(Stream body, long bytes, CancellationToken timeout)
    {
        var content = GC.AllocateUninitializedArray<byte>((int)Math.Clamp(bytes, 0, MaxInitialBodyBytes));
        var filled = await body.ReadAtLeastAsync(content, content.Length, throwOnEndOfStream: false, timeout);
        while (filled == content.Length && filled < bytes)
        {
            Array.Resize(ref content, (int)Math.Min(bytes, 2L * filled));
            var rest = content.AsMemory(filled);
            filled += await body.ReadAtLeastAsync(rest, rest.Length, throwOnEndOfStream: false, timeout);
        }
        if (filled != bytes)
            throw new IOException($"the response ended after {filled} of {bytes} bytes");
        // Reaching the end also allows the connection to be reused.
        if (await body.ReadAsync(new byte[1], timeout) > 0)
            throw new IOException($"the response is longer than {bytes} bytes");
        return content;
    }
}
