using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using k8s;
using k8s.Models;
using Operator.Controller.KubernetesApi;

namespace Operator.Controller.Metrics;

/// <summary>Authenticates a bearer token by TokenReview and authorizes it for /metrics by SubjectAccessReview. The
/// metrics name the StoreClusters of all namespaces.</summary>
sealed class MetricsAuthorizer(KubeApi api, TimeProvider time)
{
    /// <summary>How long an answer holds: Prometheus comes every half a minute.</summary>
    static readonly TimeSpan Holds = TimeSpan.FromMinutes(1);

    const int MaxCached = 100,
        MaxTokenLength = 8192;

    readonly ConcurrentDictionary<string, (bool May, long At)> known = new(StringComparer.Ordinal);

    /// <returns>200, 401 or 403; 503 when the API server cannot be asked.</returns>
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
        if (known.TryGetValue(key, out var before) && time.GetElapsedTime(before.At) < Holds)
            return before.May ? HttpStatusCode.OK : HttpStatusCode.Forbidden;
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
        var may = access.Status is { Allowed: true };
        if (known.Count >= MaxCached)
            known.Clear();
        known[key] = (may, time.GetTimestamp());
        return may ? HttpStatusCode.OK : HttpStatusCode.Forbidden;
    }

    /// <returns>Null when the API server cannot be asked.</returns>
    async Task<T?> QueryAsync<T>(T question, CancellationToken cancellation)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        try
        {
            return (await api.CreateAsync(question.Initialize(), cancellation)).Value;
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException)
        {
            return null;
        }
    }
}
