namespace Store.Cli.Connections;

/// <summary>The shadow that <c>store kubeadm shadow start</c> runs next to a control plane node's etcd.</summary>
public static class KubeadmShadow
{
    public const string PodName = "store-shadow",
        ClientUrl = "https://127.0.0.1:2479";

    const string Manifest = $"/etc/kubernetes/manifests/{PodName}.yaml";

    public static bool IsInstalled => File.Exists(Manifest);

    /// <summary>
    /// Returns the shadow's URL for the endpoint of the node's own etcd, which is the default, and which many
    /// administrators have in ETCDCTL_ENDPOINTS. Any other endpoint is returned unchanged.
    /// </summary>
    public static string Redirect(string endpoint) =>
        endpoint.TrimEnd('/').Replace("https://", "", StringComparison.Ordinal) is "127.0.0.1:2379" or "localhost:2379"
            ? ClientUrl
            : endpoint;
}
