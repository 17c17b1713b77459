using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Backup;

/// <summary>Builds a pod that lists the backup sets at a cluster's backup target. No member has to run.</summary>
public static class BackupSetsPod
{
    const int DeadlineSeconds = 600;

    /// <summary>Builds the pod, or returns <c>null</c> if the template has no backup agent.</summary>
    /// <param name="template">A member's pod template, which provides the image, identity and environment.</param>
    public static V1Pod? Build(StoreCluster cluster, V1PodSpec template)
    {
        if (
            cluster.Spec.Backup is not { } backup
            || template.Containers.FirstOrDefault(container => container.Name == ContainerNames.Agent) is not { } agent
        )
            return null;
        var mounts = AgentContainer.MountsOf(backup);
        var list = new V1Container
        {
            Name = "list",
            Image = agent.Image,
            ImagePullPolicy = agent.ImagePullPolicy,
            Command = ["/app/store", "backup-sets"],
            Args = [$"--location={mounts.Location}", .. mounts.Arguments()],
            Env = agent.Env,
            EnvFrom = agent.EnvFrom,
            Resources = agent.Resources,
            SecurityContext = agent.SecurityContext,
            VolumeMounts = [.. mounts.Mounts()],
        };
        var labels = new Dictionary<string, string>(StringComparer.Ordinal);
        WorkloadIdentity.AddLabels(labels, backup.Target);
        return new V1Pod
        {
            // The pod has none of the cluster's labels, so that no Service selects it.
            Metadata = new() { GenerateName = $"{cluster.Name()}-backup-sets-", Labels = UserLabels.Normalize(labels) },
            Spec = new()
            {
                Containers = [list],
                Volumes = [.. mounts.Volumes()],
                RestartPolicy = "Never",
                ActiveDeadlineSeconds = DeadlineSeconds,
                AutomountServiceAccountToken = false,
                ServiceAccountName = template.ServiceAccountName,
                ImagePullSecrets = template.ImagePullSecrets,
                SecurityContext = template.SecurityContext,
                NodeSelector = template.NodeSelector,
                Tolerations = template.Tolerations,
            },
        }.Initialize();
    }
}
