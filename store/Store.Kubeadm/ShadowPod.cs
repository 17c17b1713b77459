using System.Security.Cryptography;
using Store.Cli.Connections;
using Store.Client;
using Store.Migrate;
using YamlDotNet.RepresentationModel;

namespace Store.Kubeadm;

/// <summary>The static pod that runs a shadow of the node's etcd, and its backup agent.</summary>
sealed class ShadowPod(string text)
{
    public const string Name = KubeadmShadow.PodName,
        AgentPodName = "store-backup",
        Member = "store",
        Agent = "agent";

    public const int PeerPort = 2480,
        MetricsPort = 2481,
        AgentPort = 2385;

    public string Text => text;

    /// <summary>Identifies this version of the pod in the mirror pod's annotation.</summary>
    public string Id => Parse().Text("metadata", "annotations", TemporaryPod.IdAnnotation) ?? "";

    public bool HasAgent => ContainerOf(Parse(), Agent) is not null;

    public string DataDirectory => FlagOf(Member, "data-dir") ?? throw Edited();

    /// <summary>The URL on which the agent serves its status, or <c>null</c> if the pod has no agent.</summary>
    public string? AgentUrl => FlagOf(Agent, "listen-metrics-urls");

    /// <summary>The file with the backups' key, or <c>null</c> if they have none.</summary>
    public string? KeyFile => FlagOf(Agent, "encryption-key-file");

    /// <summary>The settings for a connection to the shadow, which admits its own certificate for etcd.</summary>
    public MemberOptions Credentials =>
        new(new Uri(KubeadmShadow.ClientUrl))
        {
            CAFile = FlagOf(Member, "shadow-cacert"),
            CertFile = FlagOf(Member, "shadow-cert"),
            KeyFile = FlagOf(Member, "shadow-key"),
        };

    /// <summary>
    /// Returns the same pod with a unique ID. The kubelet derives a static pod's UID from its manifest, so an identical
    /// pod would inherit the status and the restart back-off of one that has just stopped.
    /// </summary>
    public ShadowPod WithUniqueId() =>
        new(
            text.Replace(Id, $"{Id}-{RandomNumberGenerator.GetHexString(8, lowercase: true)}", StringComparison.Ordinal)
        );

    /// <summary>Returns whether this pod equals a newly built one, apart from <see cref="WithUniqueId"/>.</summary>
    public bool IsInstanceOf(ShadowPod built) =>
        Id.StartsWith(built.Id, StringComparison.Ordinal)
        && text.Replace(Id, built.Id, StringComparison.Ordinal) == built.Text;

    /// <summary>The subdirectory makes it safe to delete the data, whichever directory the user has named.</summary>
    public static string DataDirectoryIn(string directory) => Path.Combine(directory, "shadow");

    /// <summary>
    /// Returns the pod that continues the backups once the node's member has replaced etcd, or <c>null</c> if the
    /// shadow has no agent.
    /// </summary>
    public string? AgentPodFor(EtcdManifest member)
    {
        var pod = Parse();
        if (ContainerOf(pod, Agent) is not { } agent)
            return null;
        agent.Children["image"] = member.Image;
        EtcdManifest.SetCommand(
            agent,
            EtcdManifest
                .CommandOf(agent)
                .Select(word => word.Replace(KubeadmShadow.ClientUrl, member.ClientUrl, StringComparison.Ordinal))
        );
        var used = agent.Items("volumeMounts").Select(mount => mount.Text("name")).ToList();
        var spec = (YamlMappingNode)pod["spec"];
        spec.Children["containers"] = new YamlSequenceNode(agent);
        spec.Children["volumes"] = new YamlSequenceNode(
            spec.Items("volumes").Where(one => used.Contains(one.Text("name")))
        );
        return ShadowPodBuilder.Format(AgentPodName, spec, key: []);
    }

    string? FlagOf(string container, string name) =>
        ContainerOf(Parse(), container) is { } found
            ? EtcdManifest
                .CommandOf(found)
                .LastOrDefault(word => word.StartsWith($"--{name}=", StringComparison.Ordinal))
                ?.Split('=', 2)[1]
            : null;

    static YamlMappingNode? ContainerOf(YamlMappingNode pod, string name) =>
        pod.Items("spec", "containers").FirstOrDefault(one => one.Text("name") == name) as YamlMappingNode;

    static MigrationException Edited() =>
        new($"{Name}.yaml is not a pod whose container named {Member} has a --data-dir; correct the file");

    YamlMappingNode Parse() => Yaml.Parse(text) ?? throw Edited();
}
