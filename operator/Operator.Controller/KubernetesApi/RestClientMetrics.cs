using System.Diagnostics;
using Operator.Controller.Instrumentation;

namespace Operator.Controller.KubernetesApi;

/// <summary>
/// Records the two metrics that client-go defines for API server requests. KubernetesClient's own handler is not used,
/// because it records milliseconds in a metric whose name specifies seconds.
/// </summary>
sealed class RestClientMetrics : DelegatingHandler
{
    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        var started = Stopwatch.GetTimestamp();
        var method = request.Method.Method;
        var host = request.RequestUri?.Authority ?? "";
        var code = "<error>";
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
