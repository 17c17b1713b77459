using System.Net;
using System.Text.Json.Nodes;
using Store.Kubernetes.Objects;
using Store.Protocol;

namespace Store.Kubernetes.Api;

/// <summary>The result of a request to the Kubernetes API server.</summary>
/// <param name="Status">The HTTP status, or 0 if no response arrived.</param>
/// <param name="Body">The object or, for a failure, the Status. It is <c>null</c> if the response is not JSON.</param>
/// <param name="Warnings">The texts of the Warning headers.</param>
public sealed record ApiResponse(HttpStatusCode Status, JsonNode? Body, IReadOnlyList<string> Warnings)
{
    public bool IsSuccess => (int)Status is >= 200 and < 300;

    /// <summary>Whether the same request may succeed later.</summary>
    public bool IsTransient => (int)Status is 0 or 429 or >= 500;

    /// <summary>The reason for a failure, with control characters escaped.</summary>
    public string Message => ControlCharacters.Escape(Body.Field("message")?.ToString() ?? $"HTTP status {Status:D}");
}
