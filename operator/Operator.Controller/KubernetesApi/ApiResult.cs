using System.Net;

namespace Operator.Controller;

/// <summary>A refusal of the API server, as a value: conflicts and absences are ordinary here.</summary>
sealed record ApiError(HttpStatusCode Status, string Reason, string Message)
{
    public bool NotFound => Status == HttpStatusCode.NotFound;

    /// <summary>Somebody else wrote first (or, on create, the object exists): look again.</summary>
    public bool Conflict => Status == HttpStatusCode.Conflict;

    /// <summary>Of a write to an object that was seen: it is gone, or there is another one of that name, or somebody
    /// else wrote first. Nothing is wrong; the next pass looks again.</summary>
    public bool IsOutdated => NotFound || Conflict;

    /// <summary>The resource version is older than what the server remembers: list again.</summary>
    public bool Gone => Status == HttpStatusCode.Gone;

    /// <summary>Whether a dry run passed admission: the name is checked last.</summary>
    public bool SaysNothing => Reason == "AlreadyExists";

    /// <summary>For a pod, an exceeded quota is no verdict either: <see cref="Core.PodQuota"/> decides. Kubernetes
    /// distinguishes it from other 403 responses only by this phrase.</summary>
    public bool SaysNothingOfPod => SaysNothing || Message.Contains("exceeded quota", StringComparison.Ordinal);

    public override string ToString() => $"{(int)Status} {Reason}: {Message}";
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
