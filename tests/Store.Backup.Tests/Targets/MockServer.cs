using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Time.Testing;
using Store.Backup.Targets;

namespace Store.Backup.Tests;

/// <summary>A local mock of all services of a cloud. It handles one request at a time.</summary>
abstract class MockServer : IAsyncDisposable
{
    const string AddressedHeader = "Addressed-To";

    readonly WebApplication application;
    readonly SemaphoreSlim gate = new(1);
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("cloud-mock-");

    protected MockServer()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(options => options.Limits.MaxRequestBodySize = null)
            .UseUrls("http://127.0.0.1:0");
        application = builder.Build();
        application.Run(HandleAsync);
    }

    public Uri Url => new(application.Urls.First());

    public FakeTimeProvider Time { get; } =
        new(DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds()));

    public string CredentialsDirectory => directory.FullName;

    /// <summary>The environment variables that <see cref="Environment"/> provides.</summary>
    public Dictionary<string, string> Variables { get; } = new(StringComparer.Ordinal);

    /// <summary>An environment that delivers every request to this server, whichever host it is addressed to.</summary>
    public IdentityEnvironment Environment =>
        new(Variables.GetValueOrDefault, Time, handler => new Redirection(Url, handler));

    /// <summary>The requests so far, with the URLs that the client addressed.</summary>
    public List<(string Method, Uri Url)> Requests { get; } = [];

    /// <summary>Writes a file in the credentials directory and returns its path.</summary>
    public string Write(string name, string content)
    {
        var path = Path.Combine(CredentialsDirectory, name);
        File.WriteAllText($"{path}.new", content);
        File.Move($"{path}.new", path, overwrite: true);
        return path;
    }

    public async ValueTask DisposeAsync()
    {
        await application.DisposeAsync();
        gate.Dispose();
        directory.Delete(recursive: true);
    }

    protected Task ListenAsync() => application.StartAsync();

    protected abstract Reply Respond(HttpRequest request, Uri addressed, byte[] body);

    /// <summary>Responds to a download, which may be limited by a range such as <c>bytes=0-9</c>.</summary>
    protected static Reply Download(byte[] content, string? range, Reply invalidRange)
    {
        if (range is null)
            return new(200, content);
        var bounds = System.Net.Http.Headers.RangeHeaderValue.Parse(range).Ranges.Single();
        var (from, end) = ((int)bounds.From!.Value, (int)Math.Min(bounds.To!.Value + 1, content.Length));
        return from >= content.Length
            ? invalidRange
            : new(206, content[from..end], ("Content-Range", $"bytes {from}-{end - 1}/{content.Length}"));
    }

    async Task HandleAsync(HttpContext context)
    {
        var (request, response) = (context.Request, context.Response);
        using var body = new MemoryStream();
        await request.Body.CopyToAsync(body, context.RequestAborted);
        var origin = (string?)request.Headers[AddressedHeader] ?? $"http://{request.Host}";
        var addressed = new Uri($"{origin}{request.Path}{request.QueryString}");
        Reply reply;
        await gate.WaitAsync(context.RequestAborted);
        try
        {
            Requests.Add((request.Method, addressed));
            reply = Respond(request, addressed, body.ToArray());
        }
        finally
        {
            gate.Release();
        }
        response.StatusCode = reply.Status;
        foreach (var (name, value) in reply.Headers)
            response.Headers[name] = value;
        response.ContentLength = reply.Body.Length;
        if (reply.Body.Length > 0 && !HttpMethods.IsHead(request.Method))
            await response.Body.WriteAsync(reply.Body, context.RequestAborted);
    }

    sealed class Redirection(Uri server, HttpMessageHandler inner) : DelegatingHandler(inner)
    {
        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request,
            CancellationToken cancellationToken
        )
        {
            request.Headers.Add(AddressedHeader, request.RequestUri!.GetLeftPart(UriPartial.Authority));
            request.RequestUri = new(server, request.RequestUri.PathAndQuery);
            return base.SendAsync(request, cancellationToken);
        }
    }
}

sealed record Reply(int Status, byte[] Body, params (string Name, string Value)[] Headers)
{
    public static Reply Json(int status, object body) =>
        new(status, System.Text.Json.JsonSerializer.SerializeToUtf8Bytes(body), ("Content-Type", "application/json"));

    public static Reply Xml(int status, string body, params (string, string)[] headers) =>
        new(status, System.Text.Encoding.UTF8.GetBytes(body), [("Content-Type", "application/xml"), .. headers]);
}
