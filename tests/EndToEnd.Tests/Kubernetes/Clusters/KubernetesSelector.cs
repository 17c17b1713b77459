namespace EndToEnd.Tests;

/// <summary>Selects the Kubernetes cluster for the tests based on E2E_CLUSTER.</summary>
static class KubernetesSelector
{
    public const string Variable = "E2E_CLUSTER";

    /// <summary>
    /// Returns the selected cluster, or <c>null</c> if K3s is not selected and KUBECONFIG is not set.
    /// </summary>
    /// <exception cref="ArgumentException">The choice is unknown.</exception>
    public static IKubernetes? Of(string? choice, string? kubeConfig) =>
        choice switch
        {
            null or "" or "kubeconfig" => string.IsNullOrEmpty(kubeConfig) ? null : new ExistingKubernetes(),
            "k3s" => new K3sKubernetes(),
            _ => throw new ArgumentException(
                $"invalid value \"{choice}\" for {Variable}; use kubeconfig (the default, for the cluster that"
                    + $" KUBECONFIG points to) or k3s (for a dedicated K3s cluster in Docker)",
                nameof(choice)
            ),
        };
}
