using System.Security.Cryptography;
using System.Text;
using YamlDotNet.RepresentationModel;

namespace Store.Kubeadm;

/// <summary>A static pod that exists only during a migration.</summary>
/// <param name="Id">Identifies this version of the pod in its annotation and in its gate files.</param>
sealed record TemporaryPod(string Name, string Id, string Manifest)
{
    public const string BridgeName = "etcd-migration",
        RestoreName = "etcd-migration-restore",
        IdleId = "idle-during-migration",
        IdAnnotation = "storecluster.io/migration-pod";

    /// <summary>The environment variable that distinguishes the bridge pod's server from the etcd pod's.</summary>
    public const string BridgeVariable = "MIGRATION_BRIDGE";

    /// <summary>
    /// Creates the pod that runs the new member while the kubelet replaces the etcd pod.
    /// </summary>
    /// <remarks>
    /// The kubelet creates a static pod's mirror pod before it starts the containers. If the API server has lost its
    /// storage, each of those requests blocks for 34 s. The bridge pod is therefore created in advance and waits at a
    /// gate. It also proves that the node can pull and run the image before anything is stopped.
    /// </remarks>
    /// <param name="member">The manifest of the new member.</param>
    public static TemporaryPod Bridge(MigrationPlan plan, EtcdManifest member)
    {
        var id =
            "bridge-"
            + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(plan.Timestamp + member.Text)))[..12];
        // A member that is being rolled back may have flags that the other server does not accept.
        YamlNode[] checks = plan is { Target: ServerKind.Etcd, Source: ServerKind.StoreCluster }
            ? [CheckFlags(member), Container(member, "check-etcdutl", member.Image, ["etcdutl", "version"])]
            : [];
        var server = Container(member, "etcd", member.Image, member.Command);
        var marker = new YamlMappingNode { { "name", BridgeVariable }, { "value", Yaml.Quoted("true") } };
        server.Children["env"] = new YamlSequenceNode([.. server.Items("env"), marker]);
        return Create(member, BridgeName, id, [.. checks, Gate(plan, member, id)], server);
    }

    /// <summary>
    /// Creates the pod that restores a snapshot with etcd's own etcdutl. The pod reaches its gate when the restore is
    /// complete.
    /// </summary>
    /// <param name="bump">The amount to add to the revision of the snapshot's last row.</param>
    public static TemporaryPod Restore(
        MigrationPlan plan,
        EtcdManifest member,
        IEnumerable<ControlPlaneNode> cluster,
        string token,
        long bump
    )
    {
        string[] bumping = bump == 0 ? [] : [$"--bump-revision={bump}", "--mark-compacted"];
        string[] restore =
        [
            "etcdutl",
            "snapshot",
            "restore",
            NodeFiles.SnapshotIn(member.DataDirectory),
            $"--data-dir={NodeFiles.StagedIn(member.DataDirectory)}",
            $"--name={member.Name}",
            $"--initial-advertise-peer-urls={member.PeerUrl}",
            $"--initial-cluster={string.Join(',', cluster.Select(node => $"{node.Name}={node.PeerUrl}"))}",
            $"--initial-cluster-token={token}",
            .. bumping,
        ];
        // A rollback from a snapshot has no bridge pod that would check the flags.
        YamlNode[] checks = plan.Snapshot is null ? [] : [CheckFlags(member)];
        var id = $"{token}-{plan.Timestamp}";
        return Create(
            member,
            RestoreName,
            id,
            [.. checks, Container(member, "restore", member.Image, restore)],
            Gate(plan, member, id)
        );
    }

    /// <summary>Creates a pod that does nothing, to take the place of a pod whose server must stop.</summary>
    /// <remarks>
    /// Deleting the manifest instead would orphan its mirror pod. The kubelet deletes orphans in its main loop, which
    /// then starts no container for 34 s if the API server has lost its storage.
    /// </remarks>
    public static TemporaryPod Idle(MigrationPlan plan, string name)
    {
        var member = new EtcdManifest(plan.Manifest);
        return Create(member, name, IdleId, [], Gate(plan, member, IdleId));
    }

    static YamlMappingNode CheckFlags(EtcdManifest member) =>
        Container(member, "check-flags", member.Image, [.. member.Command, "--version"]);

    static YamlMappingNode Gate(MigrationPlan plan, EtcdManifest member, string id) =>
        Container(member, "gate", plan.StoreImage.ToString(), ["store", "kubeadm", "gate", member.DataDirectory, id]);

    static YamlMappingNode Container(EtcdManifest member, string name, string image, IEnumerable<string> command)
    {
        var (_, container) = member.Edit();
        // The kubelet would reject a pod whose host ports or resource requests do not fit next to those of the etcd
        // pod.
        foreach (var field in (string[])["livenessProbe", "readinessProbe", "startupProbe", "ports", "resources"])
            container.Children.Remove(field);
        container.Children["name"] = name;
        container.Children["image"] = image;
        container.Children["terminationMessagePolicy"] = "FallbackToLogsOnError";
        EtcdManifest.SetCommand(container, command);
        return container;
    }

    static TemporaryPod Create(
        EtcdManifest member,
        string name,
        string id,
        YamlNode[] initContainers,
        YamlNode container
    )
    {
        var (pod, _) = member.Edit();
        // The pod has none of the etcd pod's labels, so that kubeadm does not treat it as a member.
        pod.Children["metadata"] = new YamlMappingNode
        {
            { "name", name },
            { "namespace", "kube-system" },
            {
                "labels",
                new YamlMappingNode { { "component", BridgeName } }
            },
            {
                "annotations",
                new YamlMappingNode { { IdAnnotation, Yaml.Quoted(id) } }
            },
        };
        var spec = (YamlMappingNode)pod["spec"];
        spec.Children["initContainers"] = new YamlSequenceNode(initContainers);
        spec.Children["containers"] = new YamlSequenceNode(container);
        return new(name, id, Yaml.Format(pod));
    }
}
