using k8s.Models;
using Operator.Api;

namespace Operator.Core.Model;

public static class ConditionTypes
{
    public const string Ready = "Ready";
    public const string Available = "Available";
    public const string Reconciling = "Reconciling";
    public const string Stalled = "Stalled";
    public const string UpdatePending = "UpdatePending";
    public const string Degraded = "Degraded";
    public const string StorageHealthy = "StorageHealthy";
    public const string AuthReady = "AuthReady";
    public const string CertificatesReady = "CertificatesReady";
    public const string BackupReady = "BackupReady";
}

/// <summary>The status, reason and message of a condition.</summary>
/// <param name="Status">True, False or Unknown.</param>
public readonly record struct ConditionValue(string Status, Reason Reason, string Message)
{
    public string Message { get; init; } = BoundedText.Truncate(Message);

    public static ConditionValue True(Reason reason, string message) => new("True", reason, message);

    public static ConditionValue False(Reason reason, string message) => new("False", reason, message);

    public static ConditionValue Unknown(Reason reason, string message) => new("Unknown", reason, message);
}

public static class Conditions
{
    public static V1Condition? Find(IEnumerable<V1Condition>? conditions, string type) =>
        conditions?.FirstOrDefault(condition => condition.Type == type);

    public static V1PodCondition? Find(V1Pod pod, string type) =>
        pod.Status?.Conditions?.FirstOrDefault(condition => condition.Type == type);

    public static bool IsReady(V1Pod pod) => Find(pod, "Ready")?.Status == "True";

    /// <summary>
    /// Builds a condition whose lastTransitionTime changes only when its status changes. Otherwise every reconcile
    /// would update the object, and every update would trigger another reconcile.
    /// </summary>
    public static V1Condition Set(
        IReadOnlyList<V1Condition>? before,
        string type,
        ConditionValue value,
        long? generation,
        DateTime now
    )
    {
        var old = Find(before, type);
        return new V1Condition
        {
            Type = type,
            Status = value.Status,
            Reason = value.Reason.ToString(),
            Message = value.Message,
            ObservedGeneration = generation,
            LastTransitionTime = old?.Status == value.Status ? old.LastTransitionTime : now,
        };
    }
}
