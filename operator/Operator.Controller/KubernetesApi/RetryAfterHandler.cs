using System.Net;

namespace Operator.Controller.KubernetesApi;

/// <summary>
/// Repeats a request after the delay that an overloaded or restarting API server specifies, as client-go does. The
/// request's timeout includes the delays.
/// </summary>
sealed class RetryAfterHandler(TimeProvider time) : DelegatingHandler
{
    const int MaxRetries = 10;

    /// <summary>Bounds the wait of a watch, which has no timeout while it is being opened.</summary>
    static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(30);

    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        for (var retries = 0; ; retries++)
        {
            var response = await base.SendAsync(request, cancellationToken);
            if (retries == MaxRetries || DelayOf(response) is not { } delay)
                return response;
            response.Dispose();
            await Task.Delay(delay < MaxDelay ? delay : MaxDelay, time, cancellationToken);
        }
    }

    static TimeSpan? DelayOf(HttpResponseMessage response) =>
        response.StatusCode is HttpStatusCode.TooManyRequests or >= HttpStatusCode.InternalServerError
            ? response.Headers.RetryAfter?.Delta
            : null;
}
