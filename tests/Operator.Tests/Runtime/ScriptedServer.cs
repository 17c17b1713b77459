using System.Net;
using System.Text;
using Operator.Controller.KubernetesApi;

namespace Operator.Tests;

/// <summary>
/// A fake API server that returns scripted responses in order. Requests beyond the end of the script block until they
/// are canceled.
/// </summary>
sealed class ScriptedServer : HttpMessageHandler
{
    readonly Queue<Func<HttpRequestMessage, HttpResponseMessage>> script = new();
    readonly List<string> requests = [];

    public IReadOnlyList<string> Requests
    {
        get
        {
            lock (requests)
                return [.. requests];
        }
    }

    public KubeApi Api =>
        new(new HttpClient(this) { Timeout = Timeout.InfiniteTimeSpan }, new Uri("http://server/"), credentials: null);

    public ScriptedServer Then(Func<HttpRequestMessage, HttpResponseMessage> response)
    {
        script.Enqueue(response);
        return this;
    }

    public ScriptedServer Then(HttpStatusCode status, string body) => Then(_ => Respond(status, body));

    public static HttpResponseMessage Respond(HttpStatusCode status, string body) =>
        new(status) { Content = new StringContent(body, Encoding.UTF8, "application/json") };

    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        Func<HttpRequestMessage, HttpResponseMessage>? response;
        lock (requests)
        {
            requests.Add($"{request.Method} {request.RequestUri!.PathAndQuery}");
            script.TryDequeue(out response);
        }

        if (response is null)
            await Task.Delay(Timeout.Infinite, cancellationToken);
        return response!(request);
    }
}
