using System.Text.Json;
using Store.Migrate;
using YamlDotNet.RepresentationModel;

namespace Store.Kubeadm;

/// <summary>Records the etcd image that a cluster ran, and the settings that selected it.</summary>
sealed record PreviousEtcd(ServerImage Image, string? ImageRepository, string? ImageTag);

/// <summary>
/// The part of the kubeadm-config ConfigMap from which <c>kubeadm upgrade</c> and <c>kubeadm join</c> take the etcd
/// image.
/// </summary>
/// <param name="Text">The ClusterConfiguration document.</param>
/// <param name="Annotation">The <see cref="PreviousEtcd"/> as JSON, or <c>null</c> before the first migration.</param>
sealed record KubeadmConfiguration(string Text, string? Annotation)
{
    public const string AnnotationName = "storecluster.io/previous-etcd";

    public PreviousEtcd? Previous
    {
        get
        {
            try
            {
                return Annotation is null
                    ? null
                    : JsonSerializer.Deserialize(Annotation, KubeadmJson.Default.PreviousEtcd);
            }
            catch (JsonException)
            {
                return null;
            }
        }
    }

    /// <summary>Returns the configuration that selects the plan's target. Applying it again changes nothing.</summary>
    /// <exception cref="MigrationException">The cluster does not use local etcd.</exception>
    public KubeadmConfiguration For(MigrationPlan plan) =>
        plan.Target == ServerKind.Etcd ? ForEtcd(plan.EtcdImage) : ForStoreCluster(plan.StoreImage, plan.EtcdImage);

    /// <summary>Returns the configuration that selects the server that already runs.</summary>
    /// <param name="replaced">The etcd image that this node ran before its migration, if any.</param>
    public KubeadmConfiguration Repaired(ServerKind server, ServerImage running, ServerImage? replaced)
    {
        // The current settings may select an older StoreCluster, so they do not replace those that were recorded.
        if (server == ServerKind.StoreCluster)
            return ForStoreCluster(running, Previous is null ? replaced : null);
        // kubeadm may have upgraded etcd since the rollback, and must continue to do so.
        return Previous is null || Settings == (Previous.ImageRepository, Previous.ImageTag) ? this : ForEtcd(running);
    }

    /// <summary>Returns the problem if kubeadm would write the manifest for other data, or <c>null</c>.</summary>
    public string? CheckDataDirectory(EtcdManifest member) =>
        Path.TrimEndingDirectorySeparator(Parse().Local.Text("dataDir") ?? "/var/lib/etcd") is var configured
        && configured != member.HostDataDirectory
            ? $"the data is in {member.HostDataDirectory}, but `kubeadm upgrade` would start the member on"
                + $" {configured}, which may be stale; before you upgrade, set etcd.local.dataDir in the kubeadm-config"
                + " ConfigMap, or use a kubeadm patch if the nodes differ"
            : null;

    (string? Repository, string? Tag) Settings =>
        (Parse().Local.Text("imageRepository"), Parse().Local.Text("imageTag"));

    /// <summary>Settings that were absent become absent again, so that kubeadm resumes upgrading etcd.</summary>
    KubeadmConfiguration ForEtcd(ServerImage image) =>
        Previous is { } previous && previous.Image == image
            ? With(previous.ImageRepository, previous.ImageTag)
            : With(image.Repository, image.Tag);

    KubeadmConfiguration ForStoreCluster(ServerImage image, ServerImage? replaced)
    {
        var changed = With(image.Repository, image.Tag);
        if (changed == this || replaced is null)
            return changed;
        var previous = new PreviousEtcd(replaced, Settings.Repository, Settings.Tag);
        return changed with { Annotation = JsonSerializer.Serialize(previous, KubeadmJson.Default.PreviousEtcd) };
    }

    KubeadmConfiguration With(string? repository, string? tag)
    {
        if (Settings == (repository, tag))
            return this;
        var (root, local) = Parse();
        Set(local, "imageRepository", repository);
        Set(local, "imageTag", tag);
        return this with { Text = Yaml.Format(root) };
    }

    (YamlMappingNode Root, YamlMappingNode Local) Parse() =>
        Yaml.Parse(Text) is { } root && root.Find("etcd", "local") is YamlMappingNode local
            ? (root, local)
            : throw new MigrationException(
                "the kubeadm-config ConfigMap does not configure etcd.local; migrate external etcd with `store migrate`"
            );

    static void Set(YamlMappingNode mapping, string key, string? value)
    {
        mapping.Style = YamlDotNet.Core.Events.MappingStyle.Block;
        if (value is null)
            mapping.Children.Remove(key);
        else
            mapping.Children[key] = value;
    }
}
