using System.Buffers.Binary;
using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Store.State.Engine;

namespace Store.Backup.Targets;

/// <summary>A backup target in a Google Cloud Storage bucket.</summary>
/// <remarks>
/// Objects are accessed through the XML API, because only its error codes distinguish a missing object from a missing
/// bucket, and a hold from a missing permission. Listings use the JSON API, which reports when a generation ended.
/// </remarks>
public sealed class GcsTarget : ObjectStoreTarget
{
    static readonly Uri DefaultEndpoint = new("https://storage.googleapis.com");

    readonly LocationOptions.Gcs options;
    readonly int pageSize;
    readonly IdentityEnvironment environment;
    readonly HttpClient http;
    readonly HttpClient metadata;
    readonly GoogleTokenCache tokens;

    /// <summary>Creates a target for a Cloud Storage bucket.</summary>
    /// <param name="pageSize">The maximum number of objects in one page of a listing.</param>
    public GcsTarget(LocationOptions.Gcs options, int pageSize = 1000)
        : this(options, pageSize, IdentityEnvironment.Process) { }

    internal GcsTarget(LocationOptions.Gcs options, int pageSize, IdentityEnvironment environment)
        : base(
            $"gs://{options.Bucket}/{options.Prefix}",
            options,
            new(
                options.Endpoint,
                caFile: null,
                "set the SSL_CERT_FILE environment variable to a file that contains its CA"
            )
        )
    {
        this.options = options;
        this.pageSize = pageSize;
        this.environment = environment;
        http = environment.CreateClient(Connector, options.RequestTimeout, useProxy: true);
        metadata = environment.CreateClient(Connector, options.RequestTimeout, useProxy: false);
        tokens = new(new(http, metadata, environment.Time), environment.Time, options.RequestTimeout / 6);
    }

    Uri Endpoint => options.Endpoint ?? DefaultEndpoint;

    public override void Dispose()
    {
        http.Dispose();
        metadata.Dispose();
        tokens.Dispose();
    }

    private protected override async Task<bool> UploadAsync(
        string key,
        ReadOnlyMemory<byte> content,
        bool ifAbsent,
        CancellationToken timeout
    )
    {
        var checksum = new byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(checksum, Crc32C.Compute(content.Span));
        using var request = new HttpRequestMessage(HttpMethod.Put, ObjectUrl(key))
        {
            Content = new ReadOnlyMemoryContent(content),
            Headers = { { "x-goog-hash", $"crc32c={Convert.ToBase64String(checksum)}" } },
        };
        if (ifAbsent)
            request.Headers.Add("x-goog-if-generation-match", "0");
        try
        {
            using var response = await SendAsync(request, timeout);
            return response.Headers.Contains("x-goog-generation")
                ? true
                : throw new InvalidDataException("the response does not confirm the upload");
        }
        catch (GcsException e) when (ifAbsent && e.Status == HttpStatusCode.PreconditionFailed)
        {
            return false;
        }
    }

    private protected override async Task<byte[]?> DownloadAsync(
        string key,
        string? version,
        (long From, int Bytes)? range,
        BodyReader read,
        CancellationToken timeout
    )
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, ObjectUrl(key, ("generation", version)));
        if (range is var (from, bytes))
            request.Headers.Range = new(from, from + bytes - 1);
        try
        {
            using var response = await SendAsync(request, timeout);
            var headers = response.Content.Headers;
            if (headers.ContentLength is not { } length || (headers.ContentRange?.From ?? 0) != (range?.From ?? 0))
                throw new InvalidDataException("the response does not have the requested range");
            return await read(await response.Content.ReadAsStreamAsync(timeout), length, timeout);
        }
        catch (GcsException e) when (e.Code == "NoSuchKey")
        {
            return null;
        }
        catch (GcsException e) when (range is not null && e.Status == HttpStatusCode.RequestedRangeNotSatisfiable)
        {
            return [];
        }
    }

    private protected override Task<ListingPage<StoredObject>> ListPageAsync(
        ListingQuery query,
        string? page,
        CancellationToken timeout
    ) =>
        ListAsync(
            query,
            page,
            versions: false,
            item => new StoredObject(item.Name, item.Size, item.TimeCreated),
            timeout
        );

    private protected override Task<ListingPage<ObjectVersion>> ListVersionsPageAsync(
        ListingQuery query,
        string? page,
        CancellationToken timeout
    ) => ListAsync(query, page, versions: true, VersionOf, timeout);

    private protected override async Task<bool> IsVersionedAsync(CancellationToken timeout)
    {
        try
        {
            var url = UrlOf($"storage/v1/b/{options.Bucket}", ("fields", "versioning"));
            return (await GetJsonAsync(url, GcsJson.Default.GcsBucket, timeout)).Versioning is not null;
        }
        catch (GcsException e) when (e.Status == HttpStatusCode.Forbidden)
        {
            // The roles for objects cannot read a bucket's settings, but they can read all generations.
            return true;
        }
    }

    private protected override async Task RemoveAsync(string key, CancellationToken timeout)
    {
        using var request = new HttpRequestMessage(HttpMethod.Delete, ObjectUrl(key));
        try
        {
            using var response = await SendAsync(request, timeout);
        }
        catch (GcsException e) when (e.Code == "NoSuchKey")
        {
            // The object is already deleted.
        }
    }

    private protected override RequestFailure? FailureOf(Exception e) => (e as GcsException)?.Failure;

    static ObjectVersion VersionOf(GcsListing.Item item) =>
        new(item.Name, item.Generation, item.Size, item.TimeCreated, IsLatest: item.TimeDeleted is null)
        {
            Ended = item.TimeDeleted,
        };

    async Task<ListingPage<T>> ListAsync<T>(
        ListingQuery query,
        string? page,
        bool versions,
        Func<GcsListing.Item, T> convert,
        CancellationToken timeout
    )
    {
        var url = UrlOf(
            $"storage/v1/b/{options.Bucket}/o",
            ("prefix", query.Prefix),
            ("startOffset", query.After),
            ("delimiter", query.IsDelimited ? "/" : null),
            // BoundedResponseHandler recognizes a listing by this parameter.
            ("versions", versions ? "true" : "false"),
            ("maxResults", $"{pageSize}"),
            ("pageToken", page),
            ("fields", GcsListing.Fields)
        );
        var listing = await GetJsonAsync(url, GcsJson.Default.GcsListing, timeout);
        if (listing.Kind != "storage#objects")
            throw new InvalidDataException("the response is not a listing");
        // The Google Cloud console creates a folder as an object whose name ends with a slash.
        var objects = (listing.Items ?? []).Where(item => !item.Name.EndsWith('/'));
        return new([.. objects.Select(convert)], listing.Prefixes ?? [], listing.NextPageToken);
    }

    async Task<T> GetJsonAsync<T>(Uri url, JsonTypeInfo<T> type, CancellationToken timeout)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, url);
        using var response = await SendAsync(request, timeout);
        return await JsonSerializer.DeserializeAsync(await response.Content.ReadAsStreamAsync(timeout), type, timeout)
            ?? throw new InvalidDataException("the response is empty");
    }

    /// <summary>Sends a request. The credentials are reread each time, so rotating them requires no restart.</summary>
    /// <exception cref="GcsException">The response is an error.</exception>
    async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken timeout)
    {
        var credentials = GoogleCredentials.Find(options.CredentialsDirectory, environment.Variable);
        if (!credentials.MayBeSentTo(Endpoint))
            throw new BackupException(
                BackupFailure.Misconfigured,
                $"{Endpoint.Scheme}://{Endpoint.Host} must not receive the access token; Google's tokens are sent only"
                    + $" to Cloud Storage, and any other server requires HTTPS and a service account key whose"
                    + $" token_uri is on its host"
            );
        request.Headers.Authorization = new("Bearer", await tokens.GetAsync(credentials, timeout));
        var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, timeout);
        if (response.IsSuccessStatusCode)
            return response;
        using (response)
        {
            if (response.StatusCode == HttpStatusCode.Unauthorized)
                tokens.Clear();
            var body = await response.Content.ReadAsStringAsync(timeout);
            throw GcsException.From(response.StatusCode, body, Connector.SchemeHint("https"));
        }
    }

    /// <summary>Escapes slashes too, so that dots in a key cannot be taken for relative path segments.</summary>
    Uri ObjectUrl(string key, params IEnumerable<(string Name, string? Value)> parameters) =>
        UrlOf($"{options.Bucket}/{Uri.EscapeDataString(key)}", parameters);

    Uri UrlOf(string path, params IEnumerable<(string Name, string? Value)> parameters)
    {
        var query = string.Join(
            '&',
            parameters
                .Where(parameter => parameter.Value is not null)
                .Select(parameter => $"{parameter.Name}={Uri.EscapeDataString(parameter.Value!)}")
        );
        return new(
            $"{Endpoint.GetLeftPart(UriPartial.Path).TrimEnd('/')}/{path}{(query.Length > 0 ? "?" : "")}{query}"
        );
    }
}
