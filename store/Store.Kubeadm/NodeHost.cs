using System.Globalization;
using Store.Client;
using Store.Migrate;

namespace Store.Kubeadm;

/// <summary>The control plane node on which the command runs, before it has a plan.</summary>
/// <param name="Credentials">Returns the options for connecting to a client URL of the manifest's cluster.</param>
sealed record NodeHost(
    string KubernetesDirectory,
    Func<EtcdManifest, string, MemberOptions> Credentials,
    ControlPlane ControlPlane,
    StepReporter Progress
)
{
    /// <summary>The <see cref="MigrationPlan.Timestamp"/> of a plan that starts now.</summary>
    public static string Now => DateTime.UtcNow.ToString("yyyyMMdd-HHmmss", CultureInfo.InvariantCulture);

    public EtcdManifest ReadManifest() =>
        NodeFiles.ManifestPath(KubernetesDirectory, NodeFiles.EtcdPod) is var path && File.Exists(path)
            ? new EtcdManifest(File.ReadAllText(path))
            : throw new MigrationException(
                $"{path} does not exist; run this command on a kubeadm control plane node, or migrate external etcd"
                    + " with `store migrate`"
            );

    public NodeFiles FilesOf(EtcdManifest manifest) => new(KubernetesDirectory, manifest.HostDataDirectory);

    public Datastore Connect(EtcdManifest manifest) => new(Credentials(manifest, manifest.ClientUrl));

    public NodeContext Open(MigrationPlan plan)
    {
        var manifest = new EtcdManifest(plan.Manifest);
        return new(plan, KubernetesDirectory, url => Credentials(manifest, url), ControlPlane, Progress);
    }
}
