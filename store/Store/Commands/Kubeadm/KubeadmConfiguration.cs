using System.Text.Json;
using Store.Commands.Migrate;
using YamlDotNet.RepresentationModel;

namespace Store.Commands.Kubeadm;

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
    public KubeadmConfiguration For(MigrationPlan plan)
    {
        if (Yaml.Parse(Text) is not { } root || root.Find("etcd", "local") is not YamlMappingNode local)
            throw new MigrationException(
                "the kubeadm-config ConfigMap does not configure etcd.local; migrate external etcd with `store migrate`"
            );
        var image = plan.TargetImage;
        (string? Repository, string? Tag) current = (local.Text("imageRepository"), local.Text("imageTag"));
        // Settings that were absent become absent again, so that kubeadm resumes upgrading etcd with Kubernetes.
        (string? Repository, string? Tag) wanted =
            plan.Target == ServerKind.Etcd && Previous is { } previous && previous.Image == image
                ? (previous.ImageRepository, previous.ImageTag)
                : (image.Repository, image.Tag);
        if (current == wanted)
            return this;
        Set(local, "imageRepository", wanted.Repository);
        Set(local, "imageTag", wanted.Tag);
        var replaced = new PreviousEtcd(plan.EtcdImage, current.Repository, current.Tag);
        return new(
            Yaml.Format(root),
            plan.Target == ServerKind.StoreCluster
                ? JsonSerializer.Serialize(replaced, KubeadmJson.Default.PreviousEtcd)
                : Annotation
        );
    }

    static void Set(YamlMappingNode mapping, string key, string? value)
    {
        mapping.Style = YamlDotNet.Core.Events.MappingStyle.Block;
        if (value is null)
            mapping.Children.Remove(key);
        else
            mapping.Children[key] = value;
    }
}
