using k8s.Models;

namespace Operator.Core;

/// <summary>
/// How something that is done once has ended, as a Job says it: Complete or Failed, and neither before. <c>kubectl
/// wait</c> goes by them.
/// </summary>
static class Outcome
{
    public const string Complete = "Complete",
        Failed = "Failed";

    /// <param name="phase">Of a StoreBackup or StoreRestore, whose last ones have the same names.</param>
    public static IReadOnlyList<V1Condition>? Of(
        IReadOnlyList<V1Condition>? before,
        string? phase,
        string? message,
        long? generation,
        DateTime now
    )
    {
        var type = phase switch
        {
            StoreBackupStatus.Succeeded => Complete,
            StoreBackupStatus.Failed => Failed,
            _ => null,
        };
        return type is null
            ? null
            :
            [
                Conditions.Set(
                    before,
                    type,
                    new ConditionValue("True", type == Complete ? Reason.Succeeded : Reason.Failed, message ?? ""),
                    generation,
                    now
                ),
            ];
    }
}
