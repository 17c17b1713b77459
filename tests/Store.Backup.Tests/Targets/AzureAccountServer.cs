using System.Globalization;
using System.Text;
using System.Web;
using System.Xml.Linq;
using Microsoft.AspNetCore.Http;
using Store.Backup.Targets;

namespace Store.Backup.Tests;

/// <summary>
/// A mock of the Azure features that Azurite lacks: the hierarchical namespace, immutability policies, blob versions,
/// and the token endpoints of Microsoft Entra ID and of a managed identity.
/// </summary>
sealed class AzureAccountServer : MockServer
{
    public const string Tenant = "11111111-1111-1111-1111-111111111111";
    public const string IdentityHeader = "identity-secret";
    const string Token = "storage-token";

    readonly List<Blob> blobs = [];

    public bool IsHierarchical { get; init; }

    /// <summary>The error code for deleting or replacing a blob, or <c>null</c> to allow it.</summary>
    public string? Lock { get; set; }

    /// <summary>The only client that gets tokens. It is unique because the SDK shares its cache in a process.</summary>
    public string ClientId { get; } = Guid.NewGuid().ToString();

    /// <summary>The names of the current blobs and directories.</summary>
    public IEnumerable<string> Names =>
        blobs.Where(blob => blob.IsCurrent).Select(blob => blob.Name).Order(StringComparer.Ordinal);

    public LocationOptions.Azure Location =>
        new("backups", "orders") { Account = "payments", InitialRetryDelay = TimeSpan.FromMilliseconds(5) };

    /// <summary>Starts the server, and sets the variables that the AKS webhook injects.</summary>
    public static async Task<AzureAccountServer> StartAsync(bool isHierarchical = false)
    {
        var server = new AzureAccountServer { IsHierarchical = isHierarchical };
        await server.ListenAsync();
        server.Variables["AZURE_CLIENT_ID"] = server.ClientId;
        server.Variables["AZURE_TENANT_ID"] = Tenant;
        server.Variables["AZURE_AUTHORITY_HOST"] = "https://login.example/";
        server.Variables["AZURE_FEDERATED_TOKEN_FILE"] = server.Write("azure-identity-token", "projected");
        return server;
    }

    public AzureTarget Open(LocationOptions.Azure? location = null, int pageSize = 2) =>
        new(location ?? Location, pageSize, Environment);

    protected override Reply Respond(HttpRequest request, Uri addressed, byte[] body) =>
        request.Path.Value!.Split('/', 3) switch
        {
            [_, Tenant, "oauth2/v2.0/token"] => Exchange(body),
            [_, "msi", "token"] => ManagedToken(request),
            _ when request.Headers.Authorization != $"Bearer {Token}" => Error(403, "AuthenticationFailed"),
            [_, "backups"] => List(request),
            [_, "backups", var name] when request.Method == "PUT" => Put(name, request, body),
            [_, "backups", var name] when request.Method == "DELETE" => Delete(name),
            [_, "backups", var name] => Get(name, request),
            _ => Error(404, "ContainerNotFound"),
        };

    Reply Exchange(byte[] body)
    {
        var form = HttpUtility.ParseQueryString(Encoding.UTF8.GetString(body));
        var isValid =
            form["grant_type"] == "client_credentials"
            && form["client_id"] == ClientId
            && form["client_assertion"] == "projected"
            && form["scope"]!.StartsWith("https://storage.azure.com/", StringComparison.Ordinal);
        return isValid
            ? Reply.Json(
                200,
                new
                {
                    token_type = "Bearer",
                    expires_in = 3600,
                    access_token = Token,
                }
            )
            : Reply.Json(401, new { error = "invalid_client", error_description = "AADSTS700213: no match" });
    }

    Reply ManagedToken(HttpRequest request) =>
        request.Headers["X-IDENTITY-HEADER"] == IdentityHeader && request.Query["client_id"] == ClientId
            ? Reply.Json(
                200,
                new
                {
                    token_type = "Bearer",
                    access_token = Token,
                    expires_on = $"{Time.GetUtcNow().AddHours(1).ToUnixTimeSeconds()}",
                    resource = request.Query["resource"].ToString(),
                }
            )
            : Reply.Json(400, new { statusCode = 400, message = "unknown identity" });

    Reply Put(string name, HttpRequest request, byte[] content)
    {
        var current = Current(name);
        // The documentation does not specify whether the policy or the condition is checked first.
        if (current is not null && Lock is not null)
            return Error(409, Lock);
        if (current is not null && request.Headers.IfNoneMatch == "*")
            return Error(409, "BlobAlreadyExists");
        current?.IsCurrent = false;
        for (var slash = 0; IsHierarchical && (slash = name.IndexOf('/', slash + 1)) > 0; )
            if (Current(name[..slash]) is null)
                Add(name[..slash], [], isDirectory: true);
        return new(201, [], HeadersOf(Add(name, content, isDirectory: false)));
    }

    Reply Get(string name, HttpRequest request)
    {
        var found = request.Query.TryGetValue("versionid", out var id)
            ? blobs.Find(blob => blob.Name == name && blob.Version == id)
            : Current(name);
        if (found is null)
            return request.Method == "HEAD"
                ? new(404, [], ("x-ms-error-code", "BlobNotFound"))
                : Error(404, "BlobNotFound");
        var reply = Download(found.Content, request.Headers["x-ms-range"], Error(416, "InvalidRange"));
        return reply with { Headers = [.. reply.Headers, .. HeadersOf(found)] };
    }

    Reply Delete(string name)
    {
        if (Current(name) is not { } current)
            return Error(404, "BlobNotFound");
        if (current.IsDirectory && Names.Any(other => other.StartsWith($"{name}/", StringComparison.Ordinal)))
            return Error(409, "DirectoryIsNotEmpty");
        if (Lock is not null)
            return Error(409, Lock);
        current.IsCurrent = false;
        return new(202, []);
    }

    Reply List(HttpRequest request)
    {
        var query = request.Query;
        var prefix = query["prefix"].ToString();
        var include = query["include"].ToString().ToLowerInvariant().Split(',');
        if (IsHierarchical && include.Contains("versions"))
            return Error(400, "InvalidQueryParameterValue");
        var startFrom =
            string.CompareOrdinal(request.Headers["x-ms-version"], "2026-02-06") >= 0 ? query["startFrom"] : default;
        var entries = blobs
            .Where(blob => blob.IsCurrent || include.Contains("versions"))
            .Where(blob => blob.Name.StartsWith(prefix, StringComparison.Ordinal))
            .Where(blob => string.CompareOrdinal(blob.Name, startFrom) >= 0)
            .OrderBy(blob => blob.Name, StringComparer.Ordinal)
            .Select(blob =>
                query["delimiter"] == "/" && blob.Path.IndexOf('/', prefix.Length) is >= 0 and var slash
                    ? blob.Path[..(slash + 1)]
                    : (object)blob
            )
            .Distinct()
            .ToList();
        var start = int.Parse((string?)query["marker"] ?? "0", CultureInfo.InvariantCulture);
        var end = Math.Min(
            start + int.Parse((string?)query["maxresults"] ?? "5000", CultureInfo.InvariantCulture),
            entries.Count
        );
        Listed += end - start;
        var page = new XElement(
            "EnumerationResults",
            new XAttribute("ServiceEndpoint", Url),
            new XAttribute("ContainerName", "backups"),
            new XElement(
                "Blobs",
                entries[start..end]
                    .Select(entry =>
                        entry is Blob blob ? ElementOf(blob, include) : new("BlobPrefix", new XElement("Name", entry))
                    )
            ),
            new XElement("NextMarker", end < entries.Count ? end : null)
        );
        return Reply.Xml(200, page.ToString(SaveOptions.DisableFormatting));
    }

    /// <summary>The number of entries in all listings so far.</summary>
    public int Listed { get; private set; }

    static XElement ElementOf(Blob blob, string[] include) =>
        new(
            "Blob",
            new XElement("Name", blob.Name),
            include.Contains("versions") ? new XElement("VersionId", blob.Version) : null,
            include.Contains("versions") && blob.IsCurrent ? new XElement("IsCurrentVersion", true) : null,
            new XElement(
                "Properties",
                new XElement("Last-Modified", $"{blob.Created:R}"),
                new XElement("Etag", "0x1"),
                new XElement("Content-Length", blob.Content.Length),
                new XElement("BlobType", "BlockBlob")
            ),
            include.Contains("metadata")
                ? new XElement("Metadata", blob.IsDirectory ? new XElement("hdi_isfolder", true) : null)
                : null
        );

    static (string, string)[] HeadersOf(Blob blob) =>
        [
            ("ETag", "\"0x1\""),
            ("Last-Modified", $"{blob.Created:R}"),
            ("x-ms-blob-type", "BlockBlob"),
            blob.IsDirectory ? ("x-ms-meta-hdi_isfolder", "true") : ("x-ms-version-id", blob.Version),
        ];

    Blob Add(string name, byte[] content, bool isDirectory)
    {
        // A version ID is the time of the write, and is unique.
        Time.Advance(TimeSpan.FromTicks(1));
        blobs.Add(new(name, content, Time.GetUtcNow(), isDirectory));
        return blobs[^1];
    }

    Blob? Current(string name) => blobs.Find(blob => blob.Name == name && blob.IsCurrent);

    static Reply Error(int status, string code) =>
        Reply.Xml(status, $"<Error><Code>{code}</Code><Message>{code}</Message></Error>", ("x-ms-error-code", code));

    sealed record Blob(string Name, byte[] Content, DateTimeOffset Created, bool IsDirectory)
    {
        public bool IsCurrent { get; set; } = true;

        public string Version => $"{Created.UtcDateTime:O}";

        public string Path => IsDirectory ? $"{Name}/" : Name;
    }
}
