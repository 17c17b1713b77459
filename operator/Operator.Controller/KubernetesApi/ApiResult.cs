using System.Net;
using Operator.Controller.Errors;

namespace Operator.Controller.KubernetesApi;

/// <summary>An error response of the API server, as a value: conflicts and missing objects are expected.</summary>
/// <param name="Reason">The machine-readable reason of the Status object.</param>
sealed record ApiError(HttpStatusCode Status, string Reason, string Detail)
    : ReconcileError($"{(int)Status} {Reason}: {Detail}")
{
    /// <summary>The request succeeded, but its response is malformed or exceeds a limit of the operator.</summary>
    public static ApiError Unreadable(string detail) => new(HttpStatusCode.OK, nameof(Unreadable), detail);

    public bool IsUnreadable => Status == HttpStatusCode.OK;

    public bool NotFound => Status == HttpStatusCode.NotFound;

    /// <summary>Another writer was first, or the object to create exists.</summary>
    public bool Conflict => Status == HttpStatusCode.Conflict;

    /// <summary>The object changed or disappeared after it was observed. The next reconcile sees that.</summary>
    public bool IsOutdated => NotFound || Conflict;

    /// <summary>The resource version has been compacted, so a new list is needed.</summary>
    public bool Gone => Status == HttpStatusCode.Gone;

    /// <summary>For a dry run, this means that admission passed: the name is checked last.</summary>
    public bool AlreadyExists => Reason == "AlreadyExists";

    /// <summary>The only place that reads the text of a Status. The ResourceQuota admission plugin responds with a
    /// plain 403 that has neither a reason nor a cause of its own.</summary>
    public bool ExceedsQuota => Detail.Contains("exceeded quota", StringComparison.Ordinal);
}

/// <summary>Either a value or an error.</summary>
readonly record struct ApiResult<T>(T? Value, ApiError? Error)
    where T : class
{
    public static implicit operator ApiResult<T>(T value) => new(value, null);

    public static implicit operator ApiResult<T>(ApiError error) => new(null, error);
}

/// <summary>Items that could not be read stand by themselves: one odd object must not blind the operator to all
/// others.</summary>
sealed record Listing<T>(IReadOnlyList<T> Items, string ResourceVersion, IReadOnlyList<Unreadable> Unreadable);
