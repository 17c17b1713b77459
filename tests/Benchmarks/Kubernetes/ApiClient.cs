using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Benchmarks;

/// <summary>One page of a list.</summary>
/// <param name="Continue">The token for the next page, or an empty string.</param>
readonly record struct ListPage(int Items, int Bytes, string ResourceVersion, string Continue);

/// <summary>
/// An administrator's HTTP/2 connection to an API server. Like the Kubernetes controllers, it requests Protobuf
/// responses. It does not decode objects, which would take CPU time from the servers. Paths are relative to /api/v1/.
/// </summary>
sealed class ApiClient : IDisposable
{
    readonly HttpClient http;

    public ApiClient(RealControlPlane plane)
    {
        var pki = Path.Combine(plane.DirectoryPath, "pki");
        var handler = new SocketsHttpHandler { UseProxy = false, InitialHttp2StreamWindowSize = 4 << 20 };
        handler.SslOptions.ClientCertificates =
        [
            X509Certificate2.CreateFromPemFile($"{pki}/admin.crt", $"{pki}/admin.key"),
        ];
        handler.SslOptions.CertificateChainPolicy = new()
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            CustomTrustStore = { X509CertificateLoader.LoadCertificateFromFile($"{pki}/ca.crt") },
        };
        http = new(handler)
        {
            BaseAddress = new(plane.Address, "/api/v1/"),
            DefaultRequestVersion = HttpVersion.Version20,
        };
        http.DefaultRequestHeaders.Accept.ParseAdd("application/vnd.kubernetes.protobuf");
    }

    public Task CreateAsync(string path, string json, CancellationToken stop) =>
        SendAsync(HttpMethod.Post, $"{path}?fieldManager=creator", new(json, null, "application/json"), stop);

    public Task PatchAsync(string path, string json, CancellationToken stop) =>
        SendAsync(
            HttpMethod.Patch,
            $"{path}?fieldManager=editor",
            new(json, null, "application/merge-patch+json"),
            stop
        );

    public Task GetAsync(string path, CancellationToken stop) => SendAsync(HttpMethod.Get, path, null, stop);

    /// <param name="limit">The most objects in the page, or 0 for all.</param>
    public async Task<ListPage> ListAsync(string path, int limit, string continueToken, CancellationToken stop)
    {
        var query = $"?limit={limit}&continue={Uri.EscapeDataString(continueToken)}";
        return ParseList(await SendAsync(HttpMethod.Get, path + query, null, stop));
    }

    /// <summary>Opens a watch, in which each event is preceded by its length in four big-endian bytes.</summary>
    public Task<Stream> WatchAsync(string path, string version, CancellationToken stop) =>
        http.GetStreamAsync($"{path}?watch=true&resourceVersion={version}", stop);

    /// <summary>Returns an object without its four-byte prefix and its envelope.</summary>
    public static ReadOnlySpan<byte> Unwrap(ReadOnlySpan<byte> encoded) => ProtobufReader.ContentOf(encoded[4..], 2);

    public void Dispose() => http.Dispose();

    /// <exception cref="IOException">The API server returned an error.</exception>
    async Task<byte[]> SendAsync(HttpMethod method, string path, StringContent? content, CancellationToken stop)
    {
        using var request = new HttpRequestMessage(method, path) { Content = content, Version = HttpVersion.Version20 };
        using var response = await http.SendAsync(request, stop);
        var body = await response.Content.ReadAsByteArrayAsync(stop);
        return response.IsSuccessStatusCode
            ? body
            : throw new IOException(
                $"{method} {path} failed with {response.StatusCode}: {Encoding.UTF8.GetString(body)}"
            );
    }

    /// <summary>Reads a list, which has its metadata in field 1 and its items in field 2.</summary>
    static ListPage ParseList(ReadOnlySpan<byte> body)
    {
        var list = Unwrap(body);
        var items = 0;
        for (var reader = new ProtobufReader(list); reader.Next(); )
            items += reader.Field == 2 ? 1 : 0;
        var metadata = ProtobufReader.ContentOf(list, 1);
        return new(
            items,
            list.Length,
            ResourceVersion: Encoding.ASCII.GetString(ProtobufReader.ContentOf(metadata, 2)),
            Continue: Encoding.ASCII.GetString(ProtobufReader.ContentOf(metadata, 3))
        );
    }
}
