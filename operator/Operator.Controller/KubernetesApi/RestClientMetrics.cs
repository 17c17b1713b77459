using System.Diagnostics;
using Operator.Controller.Instrumentation;

namespace Operator.Controller.KubernetesApi;

/// <summary>client-go's two metrics of requests to the API server. KubernetesClient's own handler records milliseconds
/// under a name that says seconds.</summary>
sealed class RestClientMetrics : DelegatingHandler
{
    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        var started = Stopwatch.GetTimestamp();
        var (method, host, code) = (request.Method.Method, request.RequestUri?.Authority ?? "", "<error>");
        try
        {
            var response = await base.SendAsync(request, cancellationToken);
            code = $"{(int)response.StatusCode}";
            return response;
        }
        finally
        {
            OperatorMetrics.Requests.Increment(code, method, host);
            OperatorMetrics.RequestTime.Record(Stopwatch.GetElapsedTime(started), method, host);
        }
    }
}
