using Operator.Api;

namespace Operator.Core.Backup;

/// <summary>
/// Lets a pod use the cloud identity of its ServiceAccount. EKS and GKE need nothing but that ServiceAccount. On AKS, a
/// webhook injects the token only into pods that have a label.
/// </summary>
static class WorkloadIdentity
{
    const string AzureLabel = "azure.workload.identity/use";

    /// <summary>Adds the labels that a pod needs to access the given locations.</summary>
    public static void AddLabels(IDictionary<string, string> labels, params IEnumerable<BackupTargetSpec?> targets)
    {
        if (targets.Any(target => target is { Azure.CredentialsSecret: null }))
            labels[AzureLabel] = "true";
    }
}
