using System.Buffers.Binary;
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

    /// <summary>Opens a watch for the changes from now on. Read it with <see cref="ReadEventsAsync"/>.</summary>
    public async Task<Stream> WatchAsync(string path, CancellationToken stop)
    {
        var version = (await ListAsync(path, limit: 1, "", stop)).ResourceVersion;
        return await http.GetStreamAsync($"{path}?watch=true&resourceVersion={version}", stop);
    }

    /// <summary>Passes each event to the handler until the token is canceled or the stream fails.</summary>
    public static async Task ReadEventsAsync(Stream watch, MessageHandler handler, CancellationToken stop)
    {
        var buffer = new byte[64 << 10];
        while (true)
        {
            await watch.ReadExactlyAsync(buffer.AsMemory(0, sizeof(int)), stop);
            var length = BinaryPrimitives.ReadInt32BigEndian(buffer);
            await watch.ReadExactlyAsync(buffer.AsMemory(0, length), stop);
            handler(buffer.AsSpan(0, length));
        }
    }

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

    /// <summary>
    /// Reads a response, which has a four-byte prefix and an envelope with the list in field 2. The list has its
    /// metadata in field 1 and its items in field 2.
    /// </summary>
    static ListPage ParseList(ReadOnlySpan<byte> body)
    {
        var list = ProtobufReader.ContentOf(body[4..], 2);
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
