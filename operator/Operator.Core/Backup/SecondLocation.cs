using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Backup;

/// <summary>Handles spec.backup.second, whose backups are independent of those at spec.backup.target.</summary>
static class SecondLocation
{
    /// <summary>Returns an error if one location would contain the other's objects.</summary>
    public static string? Validate(BackupSpec? backup) =>
        backup is { Second: { } second } && Overlap(DirectoryOf(backup.Target), DirectoryOf(second))
            ? "spec.backup.second and spec.backup.target must be different locations that do not contain each other"
            : null;

    /// <summary>
    /// Returns a view in which the second location's reports and status replace those of the first, or <c>null</c> if
    /// there is no second location. The same code then evaluates both.
    /// </summary>
    public static ClusterView? ViewOf(ClusterView view) =>
        view.Spec.Backup?.Second is null
            ? null
            : view with
            {
                Cluster = view.Cluster with { Status = view.Status with { Backup = view.Status.SecondBackup } },
                Observations = view.Observations with
                {
                    Backup = view.Backup with { Agents = view.Backup.Agents.OfSecondLocation() },
                },
            };

    /// <summary>
    /// Adds a failure of the second location to BackupReady, which stays True while the first one works.
    /// </summary>
    public static ConditionValue? Qualify(ConditionValue? first, ClusterView view) =>
        first is { Status: "True" }
        && ViewOf(view) is { } second
        && BackupReadyCondition.Evaluate(second, invalidSpec: null) is { Status: "False" } failure
            ? ConditionValue.True(
                BackupReasons.SecondLocationFailing,
                $"the first location works; second location: {failure.Message}"
            )
            : first;

    /// <summary>Returns a text that ends with a slash, and that identifies a location and its server.</summary>
    public static string DirectoryOf(BackupTargetSpec target) =>
        $"{target.S3?.Endpoint ?? target.Gcs?.Endpoint ?? target.Azure?.Endpoint} {target.Azure?.Account}"
        + $" {target.Url ?? target.Volume?.ClaimName}/";

    static bool Overlap(string one, string other) =>
        one.StartsWith(other, StringComparison.Ordinal) || other.StartsWith(one, StringComparison.Ordinal);
}
