using System.Net;
using Operator.Controller.Errors;

namespace Operator.Controller.KubernetesApi;

/// <summary>
/// An error response from the API server. It is a value rather than an exception, because conflicts and missing objects
/// are expected.
/// </summary>
/// <param name="Reason">The machine-readable reason of the Status object.</param>
sealed record ApiError(HttpStatusCode Status, string Reason, string Detail)
    : ReconcileError($"{(int)Status} {Reason}: {Detail}")
{
    /// <summary>
    /// Creates the error for a request that succeeded, but whose response is malformed or exceeds one of the operator's
    /// limits.
    /// </summary>
    public static ApiError Unreadable(string detail) => new(HttpStatusCode.OK, nameof(Unreadable), detail);

    public bool IsUnreadable => Status == HttpStatusCode.OK;

    public bool NotFound => Status == HttpStatusCode.NotFound;

    /// <summary>Whether the object was modified concurrently, or the object to create already exists.</summary>
    public bool Conflict => Status == HttpStatusCode.Conflict;

    /// <summary>
    /// Whether the object changed or was deleted after it was observed. The next reconcile sees the new state.
    /// </summary>
    public bool IsOutdated => NotFound || Conflict;

    /// <summary>Whether the resource version has been compacted, so that a new list is needed.</summary>
    public bool Gone => Status == HttpStatusCode.Gone;

    /// <summary>
    /// Whether the object already exists. In a dry run, this error means that the object passed admission, because the
    /// API server checks for a name conflict last.
    /// </summary>
    public bool AlreadyExists => Reason == "AlreadyExists";

    /// <summary>
    /// Whether a ResourceQuota rejected the request. This is the only place that inspects the text of a Status, because
    /// the admission plugin returns a plain 403 without a specific reason or cause.
    /// </summary>
    public bool ExceedsQuota => Detail.Contains("exceeded quota", StringComparison.Ordinal);
}

/// <summary>Either a value or an error.</summary>
readonly record struct ApiResult<T>(T? Value, ApiError? Error)
    where T : class
{
    public static implicit operator ApiResult<T>(T value) => new(value, null);

    public static implicit operator ApiResult<T>(ApiError error) => new(null, error);
}

/// <summary>
/// The result of a list request. Unreadable items are reported separately, so that one malformed object does not hide
/// all the others.
/// </summary>
sealed record Listing<T>(IReadOnlyList<T> Items, string ResourceVersion, IReadOnlyList<Unreadable> Unreadable);
