using System.Net;
using System.Text.Json.Nodes;
using Store.Kubernetes.Api;
using Store.Kubernetes.Objects;

namespace Store.Kubernetes.Undo;

/// <summary>Repeats requests that fail because of load or because a controller wrote the same object.</summary>
static class Retries
{
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    public const int ConflictAttempts = 10;

    const int TransientAttempts = 3;

    public static async Task<ApiResponse> SendAsync(
        ApiServer server,
        ApiRequest request,
        CancellationToken cancellation
    )
    {
        for (var attempt = 1; ; attempt++)
        {
            var response = await server.SendAsync(request, cancellation);
            if (!response.IsTransient || attempt == TransientAttempts)
                return response;
            await Task.Delay(Interval * attempt * attempt, cancellation);
        }
    }

    /// <summary>Reads an object and sends the request that is derived from it, until there is no conflict.</summary>
    /// <param name="requestFor">Returns the request for the live object, or <c>null</c> to leave it unchanged.</param>
    public static async Task<ApiResponse> UpdateAsync(
        ApiServer server,
        string path,
        Func<JsonObject, ApiRequest?> requestFor,
        CancellationToken cancellation
    )
    {
        for (var attempt = 1; ; attempt++)
        {
            var live = await SendAsync(server, new(HttpMethod.Get, path, null, ApiServer.Json), cancellation);
            if (live is not { IsSuccess: true, Body: JsonObject found } || requestFor(found) is not { } request)
                return live;
            var response = await SendAsync(server, request, cancellation);
            if (response.Status != HttpStatusCode.Conflict || attempt == ConflictAttempts)
                return response;
        }
    }

    /// <summary>Returns a merge patch that fails with a conflict if the live object has changed.</summary>
    public static ApiRequest Patch(string path, JsonObject live, JsonObject patch)
    {
        (patch["metadata"] ??= new JsonObject())["resourceVersion"] = live.Text("metadata", "resourceVersion");
        return new(HttpMethod.Patch, path, KubernetesObject.ToUtf8(patch), ApiServer.MergePatch);
    }
}
