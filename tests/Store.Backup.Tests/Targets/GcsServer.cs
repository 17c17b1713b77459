using System.Buffers.Binary;
using System.Globalization;
using System.Numerics;
using Microsoft.AspNetCore.Http;
using Store.Backup.Targets;

namespace Store.Backup.Tests;

/// <summary>
/// A mock of a Google Cloud Storage bucket with object versioning. It serves objects through the XML API and listings
/// through the JSON API.
/// </summary>
sealed class GcsServer : MockServer, IObjectServer
{
    const string Bucket = "backups";

    readonly List<Generation> generations = [];

    GcsServer() => Identity = new(Time);

    public GoogleIdentityService Identity { get; }

    /// <summary>The error code for deleting or replacing an object, or <c>null</c> to allow it.</summary>
    public string? Lock { get; set; }

    /// <summary>The name of an object, within the location, to which access is denied.</summary>
    public string? Forbidden { get; set; }

    /// <summary>The number of upcoming uploads in which a bit is flipped.</summary>
    public int UploadsToCorrupt { get; set; }

    /// <summary>The response to a request for the settings of the bucket.</summary>
    public Reply Settings { get; set; } = Reply.Json(200, new { versioning = new { enabled = true } });

    public LocationOptions MissingLocation => Location() with { Bucket = "no-such-bucket" };

    public string LocationFlag => $"gs://{Bucket}/orders";

    /// <summary>A bucket has no size limit, so this is the response of a gateway.</summary>
    public Rejection StorageFullResponse { get; } = new(507, "");

    public static async Task<GcsServer> StartAsync()
    {
        var server = new GcsServer();
        await server.ListenAsync();
        server.SetCredentials(valid: true);
        return server;
    }

    LocationOptions IObjectServer.Location(Uri? proxy) => Location(proxy);

    public LocationOptions.Gcs Location(Uri? proxy = null) =>
        new(Bucket, "orders")
        {
            Endpoint = proxy ?? Url,
            CredentialsDirectory = CredentialsDirectory,
            RequestTimeout = TimeSpan.FromSeconds(30),
            InitialRetryDelay = TimeSpan.FromMilliseconds(5),
        };

    public IBackupTarget OpenWithPageSize(int objects) => new GcsTarget(Location(), objects);

    public IReadOnlyList<string> Flags(Uri proxy) =>
        [$"--gcs-endpoint={proxy}", $"--gcs-credentials-dir={CredentialsDirectory}"];

    public void SetCredentials(bool valid) =>
        Write("credentials.json", GoogleIdentityService.KeyFile($"{Url}token", valid));

    public void RemoveCredentials() => File.Delete(Path.Combine(CredentialsDirectory, "credentials.json"));

    protected override Reply Respond(HttpRequest request, Uri addressed, byte[] body)
    {
        if (Identity.Respond(request, addressed, body) is { } token)
            return token;
        var isAuthenticated = Identity.Accepts(request);
        return request.Path.Value!.Replace("%2F", "/", StringComparison.Ordinal).Split('/', 3) switch
        {
            [_, "storage", _] when !isAuthenticated => JsonError(401, "authError"),
            [_, "storage", $"v1/b/{Bucket}/o"] => List(request.Query),
            [_, "storage", $"v1/b/{Bucket}"] => Settings,
            [_, "storage", _] => JsonError(404, "notFound"),
            _ when !isAuthenticated => XmlError(401, "AuthenticationRequired"),
            [_, Bucket, var name] when name == $"orders/{Forbidden}" => XmlError(403, "AccessDenied"),
            [_, Bucket, var name] when request.Method == "PUT" => Put(name, request.Headers, body),
            [_, Bucket, var name] when request.Method == "GET" => Get(name, request),
            [_, Bucket, var name] when request.Method == "DELETE" => Delete(name),
            _ => XmlError(404, "NoSuchBucket"),
        };
    }

    Reply Put(string name, IHeaderDictionary headers, byte[] content)
    {
        if (UploadsToCorrupt > 0)
        {
            UploadsToCorrupt--;
            content[0] ^= 1;
        }
        if (headers.TryGetValue("x-goog-hash", out var hash) && hash != $"crc32c={ChecksumOf(content)}")
            return XmlError(400, "BadDigest");
        var live = Live(name);
        if (live is not null && headers["x-goog-if-generation-match"] == "0")
            return XmlError(412, "PreconditionFailed");
        if (live is not null && Lock is not null)
            return XmlError(403, Lock);
        live?.Deleted = Time.GetUtcNow();
        generations.Add(new(name, $"{generations.Count + 1_000_000}", content, Time.GetUtcNow()));
        return new(200, [], ("x-goog-generation", generations[^1].Id));
    }

    Reply Get(string name, HttpRequest request)
    {
        var found = request.Query.TryGetValue("generation", out var id)
            ? generations.Find(each => each.Name == name && each.Id == id)
            : Live(name);
        return found is null
            ? XmlError(404, "NoSuchKey")
            : Download(found.Content, request.Headers.Range, XmlError(416, "InvalidRange"));
    }

    Reply Delete(string name)
    {
        if (Live(name) is not { } live)
            return XmlError(404, "NoSuchKey");
        if (Lock is not null)
            return XmlError(403, Lock);
        live.Deleted = Time.GetUtcNow();
        return new(204, []);
    }

    Reply List(IQueryCollection query)
    {
        var prefix = query["prefix"].ToString();
        var entries = generations
            .Where(each => each.Deleted is null || query["versions"] == "true")
            .Where(each => each.Name.StartsWith(prefix, StringComparison.Ordinal))
            .Where(each => string.CompareOrdinal(each.Name, query["startOffset"]) >= 0)
            .OrderBy(each => each.Name, StringComparer.Ordinal)
            .Select(each =>
                query["delimiter"] == "/" && each.Name.IndexOf('/', prefix.Length) is >= 0 and var slash
                    ? each.Name[..(slash + 1)]
                    : (object)each
            )
            .Distinct()
            .ToList();
        var start = int.Parse((string?)query["pageToken"] ?? "0", CultureInfo.InvariantCulture);
        var end = Math.Min(
            start + int.Parse(query["maxResults"].ToString(), CultureInfo.InvariantCulture),
            entries.Count
        );
        var page = new Dictionary<string, object>(StringComparer.Ordinal) { ["kind"] = "storage#objects" };
        if (entries[start..end].OfType<Generation>().Select(ResourceOf).ToList() is [_, ..] items)
            page["items"] = items;
        if (entries[start..end].OfType<string>().ToList() is [_, ..] prefixes)
            page["prefixes"] = prefixes;
        if (end < entries.Count)
            page["nextPageToken"] = $"{end}";
        return Reply.Json(200, page);
    }

    static Dictionary<string, object> ResourceOf(Generation generation)
    {
        var resource = new Dictionary<string, object>(StringComparer.Ordinal)
        {
            ["name"] = generation.Name,
            ["generation"] = generation.Id,
            ["size"] = $"{generation.Content.Length}",
            ["timeCreated"] = generation.Created.UtcDateTime,
        };
        if (generation.Deleted is { } deleted)
            resource["timeDeleted"] = deleted.UtcDateTime;
        return resource;
    }

    Generation? Live(string name) => generations.Find(each => each.Name == name && each.Deleted is null);

    static string ChecksumOf(byte[] content)
    {
        var checksum = new byte[4];
        BinaryPrimitives.WriteUInt32BigEndian(checksum, ~content.Aggregate(uint.MaxValue, BitOperations.Crc32C));
        return Convert.ToBase64String(checksum);
    }

    static Reply XmlError(int status, string code) =>
        Reply.Xml(status, $"<?xml version='1.0' encoding='UTF-8'?><Error><Code>{code}</Code></Error>");

    static Reply JsonError(int status, string reason) =>
        Reply.Json(status, new { error = new { code = status, errors = new[] { new { reason } } } });

    sealed record Generation(string Name, string Id, byte[] Content, DateTimeOffset Created)
    {
        public DateTimeOffset? Deleted { get; set; }
    }
}
