using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using k8s;
using k8s.Models;
using Operator.Controller.KubernetesApi;

namespace Operator.Controller.Metrics;

/// <summary>
/// Authenticates a bearer token with a TokenReview and authorizes it for /metrics with a SubjectAccessReview. The
/// metrics are sensitive, because they name the StoreClusters in all namespaces.
/// </summary>
sealed class MetricsAuthorizer(KubeApi api, TimeProvider time)
{
    /// <summary>How long a decision is cached. Prometheus typically scrapes every 30 seconds.</summary>
    static readonly TimeSpan CacheDuration = TimeSpan.FromMinutes(1);

    const int MaxCached = 100,
        MaxTokenLength = 8192;

    readonly ConcurrentDictionary<string, (bool Allowed, long At)> decisions = new(StringComparer.Ordinal);

    /// <summary>Checks the Authorization header of a request.</summary>
    /// <returns>200, 401 or 403, or 503 if the API server is unavailable.</returns>
    public async Task<HttpStatusCode> AuthorizeAsync(string? authorization, CancellationToken cancellation)
    {
        const string scheme = "Bearer ";
        if (
            authorization is not { Length: > 7 and < MaxTokenLength }
            || !authorization.StartsWith(scheme, StringComparison.Ordinal)
        )
            return HttpStatusCode.Unauthorized;
        var token = authorization[scheme.Length..];
        var key = Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(token)));
        if (decisions.TryGetValue(key, out var before) && time.GetElapsedTime(before.At) < CacheDuration)
            return before.Allowed ? HttpStatusCode.OK : HttpStatusCode.Forbidden;
        var review = await QueryAsync(new V1TokenReview { Spec = new() { Token = token } }, cancellation);
        if (review is null)
            return HttpStatusCode.ServiceUnavailable;
        if (review.Status is not { Authenticated: true, User: { } user })
            return HttpStatusCode.Unauthorized;
        var access = await QueryAsync(
            new V1SubjectAccessReview
            {
                Spec = new V1SubjectAccessReviewSpec
                {
                    User = user.Username,
                    Groups = user.Groups,
                    Uid = user.Uid,
                    NonResourceAttributes = new V1NonResourceAttributes { Path = "/metrics", Verb = "get" },
                },
            },
            cancellation
        );
        if (access is null)
            return HttpStatusCode.ServiceUnavailable;
        var allowed = access.Status is { Allowed: true };
        if (decisions.Count >= MaxCached)
            decisions.Clear();
        decisions[key] = (allowed, time.GetTimestamp());
        return allowed ? HttpStatusCode.OK : HttpStatusCode.Forbidden;
    }

    /// <summary>Submits a review to the API server.</summary>
    /// <returns>The completed review, or <c>null</c> if the API server is unavailable.</returns>
    async Task<T?> QueryAsync<T>(T review, CancellationToken cancellation)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        try
        {
            return (await api.CreateAsync(review.Initialize(), cancellation)).Value;
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException)
        {
            return null;
        }
    }
}
