using Store.Backup.Loops;

namespace Store.Backup.Commands;

/// <summary>
/// Recognizes the agent in a pod of the operator, which omits the key only if spec.backup.unencrypted is true. The
/// operator cannot pass --unencrypted, because the user chooses the image, and an agent of version 0.1.0 rejects it.
/// </summary>
static class OperatorSidecar
{
    public const string PodVariable = "POD_NAME";

    /// <summary>Returns whether an agent has the control port, the name and the pod of a StoreCluster.</summary>
    public static bool Matches(AgentOptions options, string? pod) =>
        options.ControlUrl is not null
        && options.ClusterName?.Split('/') is [_, var cluster]
        && pod?.StartsWith($"{cluster}-", StringComparison.Ordinal) is true;
}
