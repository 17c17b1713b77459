using System.Net;
using System.Security.Cryptography;
using System.Text;
using Store.Cli.Connections;
using Store.Commands.Migrate;
using YamlDotNet.RepresentationModel;

namespace Store.Commands.Kubeadm;

/// <summary>A file or directory of the node that a container sees at the same path.</summary>
sealed record HostMount(string Path, bool IsFile = false, bool IsWritable = false);

/// <summary>The agent's flags that the user has chosen, and the paths that they name.</summary>
sealed record AgentSettings(IReadOnlyList<string> Flags, IReadOnlyList<HostMount> Mounts);

/// <summary>The user's request to run a shadow on this node.</summary>
/// <param name="Directory">The parent of the member's data directory.</param>
/// <param name="Agent">The backup agent, or <c>null</c> for a shadow without backups.</param>
sealed record ShadowRequest(ServerImage Image, string Directory, IPAddress MetricsAddress, AgentSettings? Agent);

/// <summary>The static pod that runs a shadow of the node's etcd, and its backup agent.</summary>
/// <remarks>
/// The pod requests no resources and has no priority. It therefore never evicts another pod, and it is the first to
/// lose the CPU or to be killed when the node is short of memory.
/// </remarks>
sealed class ShadowPod(string text)
{
    public const string Name = KubeadmShadow.PodName,
        AgentPodName = "store-backup";

    public const int PeerPort = 2480,
        MetricsPort = 2481,
        AgentPort = 2385;

    const string Member = "store",
        Agent = "agent",
        Scratch = "scratch";

    public string Text => text;

    /// <summary>Identifies this version of the pod in the mirror pod's annotation.</summary>
    public string Id => Parse().Text("metadata", "annotations", TemporaryPod.IdAnnotation) ?? "";

    public bool HasAgent => ContainerOf(Parse(), Agent) is not null;

    public string DataDirectory =>
        EtcdManifest
            .CommandOf(ContainerOf(Parse(), Member) ?? throw Edited())
            .LastOrDefault(word => word.StartsWith("--data-dir=", StringComparison.Ordinal))
            ?.Split('=', 2)[1]
        ?? throw Edited();

    /// <summary>The subdirectory makes it safe to delete the data, whichever directory the user has named.</summary>
    public static string DataDirectoryIn(string directory) => Path.Combine(directory, "shadow");

    /// <exception cref="MigrationException">etcd does not use TLS.</exception>
    public static ShadowPod Create(EtcdManifest etcd, ShadowRequest request)
    {
        var (tls, client) = (TlsFlags(etcd), ClientFlags(etcd));
        // Directories are mounted, because a renewal may replace the files.
        HostMount[] certificates =
        [
            .. tls.Concat(client).Select(flag => new HostMount(Path.GetDirectoryName(flag.Split('=', 2)[1])!)),
        ];
        var data = new HostMount(DataDirectoryIn(request.Directory), IsWritable: true);
        var volumes = new YamlSequenceNode();
        string[] security = [.. tls, "client-cert-auth=true"];
        string[] member =
        [
            .. MemberFlags(etcd, request),
            .. security,
            .. security.Select(flag => $"peer-{flag}"),
            .. client.Select(flag => $"shadow-{flag}"),
        ];
        var server = Container(Member, request.Image, ["store", .. Dashed(member)], [data, .. certificates], volumes);
        // The member then rejects `store standby promote`, after which the API server would stay on a read-only etcd.
        server.Add("env", new YamlSequenceNode(((string[])["namespace", "name", "uid"]).Select(PodVariable)));
        var containers = new YamlSequenceNode(server);
        if (request.Agent is { } agent)
            containers.Add(
                AgentContainer(request, agent with { Mounts = [.. agent.Mounts, .. certificates] }, client, volumes)
            );
        var spec = Yaml.Parse("{hostNetwork: true, securityContext: {seccompProfile: {type: RuntimeDefault}}}")!;
        spec.Add("containers", containers);
        spec.Add("volumes", volumes);
        return new(Format(Name, spec));
    }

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
        return Format(AgentPodName, spec);
    }

    static IEnumerable<string> MemberFlags(EtcdManifest etcd, ShadowRequest request) =>
        [
            $"name={etcd.Name}",
            $"data-dir={DataDirectoryIn(request.Directory)}",
            $"shadow-of={etcd.ClientUrl}",
            $"quota-backend-bytes={etcd.Flag("quota-backend-bytes") ?? $"{etcd.EtcdQuota}"}",
            // A migration keeps the cluster ID, which must differ from etcd's and from that of any other shadow.
            $"initial-cluster-token=shadow-{new Uri(etcd.PeerUrl).Authority}",
            $"listen-client-urls={KubeadmShadow.ClientUrl}",
            $"advertise-client-urls={KubeadmShadow.ClientUrl}",
            $"listen-peer-urls=https://127.0.0.1:{PeerPort}",
            $"initial-advertise-peer-urls=https://127.0.0.1:{PeerPort}",
            $"listen-metrics-urls=http://{new IPEndPoint(request.MetricsAddress, MetricsPort)}",
        ];

    /// <summary>The shadow has all of etcd's data, so it admits exactly the clients that etcd admits.</summary>
    static string[] TlsFlags(EtcdManifest etcd) =>
        [
            .. from flag in (string[])["cert-file", "key-file", "trusted-ca-file"]
            select etcd.HostFile(flag) is { } path
                ? $"{flag}={path}"
                : throw new MigrationException($"the etcd manifest has no --{flag}; start a shadow with --shadow-of"),
        ];

    static string[] ClientFlags(EtcdManifest etcd) =>
        etcd.ClientFiles is var (ca, certificate, key) ? [$"cacert={ca}", $"cert={certificate}", $"key={key}"] : [];

    static YamlMappingNode AgentContainer(
        ShadowRequest request,
        AgentSettings agent,
        string[] client,
        YamlSequenceNode volumes
    )
    {
        string[] own =
        [
            $"endpoints={KubeadmShadow.ClientUrl}",
            .. client,
            $"scratch-dir=/{Scratch}",
            $"listen-metrics-urls=http://{new IPEndPoint(request.MetricsAddress, AgentPort)}",
        ];
        var container = Container(
            Agent,
            request.Image,
            ["store", "agent", .. agent.Flags, .. Dashed(own)],
            agent.Mounts,
            volumes
        );
        ((YamlSequenceNode)container["volumeMounts"]).Add(Yaml.Parse($"{{name: {Scratch}, mountPath: /{Scratch}}}")!);
        volumes.Add(Yaml.Parse($"{{name: {Scratch}, emptyDir: {{}}}}")!);
        return container;
    }

    /// <param name="volumes">Receives the container's volumes.</param>
    static YamlMappingNode Container(
        string name,
        ServerImage image,
        string[] command,
        IEnumerable<HostMount> paths,
        YamlSequenceNode volumes
    )
    {
        var mounts = new YamlSequenceNode();
        foreach (var (path, isFile, isWritable) in paths.DistinctBy(mount => mount.Path))
        {
            var volume = $"{name}-{mounts.Children.Count}";
            var host = new YamlMappingNode { { "path", path }, { "type", isFile ? "File" : "Directory" } };
            volumes.Add(new YamlMappingNode { { "name", volume }, { "hostPath", host } });
            mounts.Add(
                new YamlMappingNode
                {
                    { "name", volume },
                    { "mountPath", path },
                    { "readOnly", isWritable ? "false" : "true" },
                }
            );
        }
        // The user is root, because only root can read kubeadm's keys.
        const string security =
            "{allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}";
        var container = new YamlMappingNode { { "name", name }, { "image", image.ToString() } };
        EtcdManifest.SetCommand(container, command);
        container.Add("terminationMessagePolicy", "FallbackToLogsOnError");
        container.Add("securityContext", Yaml.Parse(security)!);
        container.Add("volumeMounts", mounts);
        return container;
    }

    static string Format(string name, YamlMappingNode spec)
    {
        var id = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Yaml.Format(spec))))[..12];
        var pod = Yaml.Parse(
            $$"""
            apiVersion: v1
            kind: Pod
            metadata:
              name: {{name}}
              namespace: kube-system
              labels: {component: {{name}} }
              annotations: { {{TemporaryPod.IdAnnotation}}: "{{id}}" }
            """
        )!;
        pod.Add("spec", spec);
        return Yaml.Format(pod);
    }

    static YamlMappingNode PodVariable(string field) =>
        Yaml.Parse(
            $$"""
            name: POD_{{field.ToUpperInvariant()}}
            valueFrom: { fieldRef: { fieldPath: metadata.{{field}} } }
            """
        )!;

    static IEnumerable<string> Dashed(IEnumerable<string> flags) => flags.Select(flag => $"--{flag}");

    static YamlMappingNode? ContainerOf(YamlMappingNode pod, string name) =>
        pod.Items("spec", "containers").FirstOrDefault(one => one.Text("name") == name) as YamlMappingNode;

    static MigrationException Edited() =>
        new($"{Name}.yaml is not a pod whose container named {Member} has a --data-dir; correct the file");

    YamlMappingNode Parse() => Yaml.Parse(text) ?? throw Edited();
}
