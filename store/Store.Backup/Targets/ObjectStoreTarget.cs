namespace Store.Backup.Targets;

/// <summary>
/// The base class of the S3 and Azure targets, which implements retries, size limits and pagination. Subclasses send
/// the individual requests.
/// </summary>
public abstract class ObjectStoreTarget : IBackupTarget
{
    readonly LocationOptions.Server options;
    readonly RequestRetrier requests;

    private protected ObjectStoreTarget(string location, LocationOptions.Server options, ServerConnector connector)
    {
        Location = location;
        this.options = options;
        Connector = connector;
        requests = new(location, options.RequestTimeout, options.InitialRetryDelay, connector, FailureOf);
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

    public Task<byte[]?> GetAsync(string name, int maxBytes, CancellationToken cancellationToken)
    {
        BodyReader read = (body, length, timeout) =>
            length > maxBytes
                ? throw IBackupTarget.TooLarge(Location, name, maxBytes)
                : ReadBodyAsync(body, length, timeout);
        return requests.RunAsync(
            timeout => DownloadAsync(options.KeyOf(name), range: null, read, timeout),
            cancellationToken
        );
    }

    public Task<byte[]?> GetAsync(string name, long from, int bytes, CancellationToken cancellationToken)
    {
        BodyReader read = (body, length, timeout) => ReadBodyAsync(body, Math.Min(length, bytes), timeout);
        return requests.RunAsync(
            timeout => DownloadAsync(options.KeyOf(name), (from, bytes), read, timeout),
            cancellationToken
        );
    }

    public async Task<IReadOnlyList<StoredObject>> ListAsync(string prefix, CancellationToken cancellationToken)
    {
        var keyPrefix = options.KeyOf(prefix);
        var listing = new ObjectListing(Location, options.KeyOf(""), keyPrefix);
        string? page = null;
        while (
            await requests.RunAsync(timeout => ListPageAsync(keyPrefix, page, listing, timeout), cancellationToken)
                is { } next
        )
            page = listing.Continue(next);
        return listing.All;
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

    /// <summary>Uploads an object.</summary>
    /// <returns><c>false</c> if <paramref name="ifAbsent"/> is set and the object exists.</returns>
    private protected abstract Task<bool> UploadAsync(
        string key,
        ReadOnlyMemory<byte> content,
        bool ifAbsent,
        CancellationToken timeout
    );

    /// <summary>Downloads an object or a range of it.</summary>
    /// <returns>The content, or <c>null</c> if the object does not exist.</returns>
    private protected abstract Task<byte[]?> DownloadAsync(
        string key,
        (long From, int Bytes)? range,
        BodyReader read,
        CancellationToken timeout
    );

    /// <summary>Adds one page of objects to a listing.</summary>
    /// <returns>The continuation token, or <c>null</c> after the last page.</returns>
    private protected abstract Task<string?> ListPageAsync(
        string prefix,
        string? page,
        ObjectListing listing,
        CancellationToken timeout
    );

    private protected abstract Task RemoveAsync(string key, CancellationToken timeout);

    /// <summary>Classifies an SDK exception. Returns <c>null</c> for any other exception.</summary>
    private protected abstract (BackupFailure, string)? FailureOf(Exception e);

    /// <summary>Reads a response body. A truncated body counts as a failed request, not as a damaged object.</summary>
    static async Task<byte[]> ReadBodyAsync(Stream body, long bytes, CancellationToken timeout)
    {
        // The length that the server declared is untrusted, so the buffer grows only as data arrives.
        using var content = new MemoryStream((int)Math.Clamp(bytes, 0, 1 << 20));
        var buffer = new byte[64 << 10];
        while (content.Length <= bytes && await body.ReadAsync(buffer, timeout) is > 0 and var count)
            content.Write(buffer, 0, count);
        return content.Length == bytes
            ? content.ToArray()
            : throw new IOException($"the response ended after {content.Length} of {bytes} bytes");
    }
}
