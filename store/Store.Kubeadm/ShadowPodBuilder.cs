using System.Net;
using System.Security.Cryptography;
using System.Text;
using Store.Cli.Connections;
using Store.Migrate;
using YamlDotNet.RepresentationModel;

namespace Store.Kubeadm;

/// <summary>Creates the manifest of a <see cref="ShadowPod"/>.</summary>
/// <remarks>
/// The pod requests no resources and has no priority. It therefore never evicts another pod, and it is the first to
/// lose the CPU or to be killed when the node is short of memory.
/// </remarks>
sealed class ShadowPodBuilder(EtcdManifest etcd, ShadowRequest request)
{
    const string Scratch = "scratch";

    readonly YamlSequenceNode volumes = [];

    /// <exception cref="MigrationException">etcd does not use TLS.</exception>
    public static ShadowPod Build(EtcdManifest etcd, ShadowRequest request)
    {
        var builder = new ShadowPodBuilder(etcd, request);
        var containers = new YamlSequenceNode(builder.MemberContainer());
        if (request.Agent is { } agent)
            containers.Add(builder.AgentContainer(agent));
        var spec = new YamlMappingNode
        {
            { "hostNetwork", "true" },
            { "securityContext", Yaml.Parse("seccompProfile: {type: RuntimeDefault}")! },
            { "containers", containers },
            { "volumes", builder.volumes },
        };
        var key = request.Agent?.KeyFile;
        return new(Format(ShadowPod.Name, spec, File.Exists(key) ? File.ReadAllBytes(key) : []));
    }

    /// <param name="key">The backups' key. Another key changes the ID, so that the agent restarts with it.</param>
    public static string Format(string name, YamlMappingNode spec, byte[] key)
    {
        var id = Convert.ToHexStringLower(SHA256.HashData([.. Encoding.UTF8.GetBytes(Yaml.Format(spec)), .. key]))[
            ..12
        ];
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

    YamlMappingNode MemberContainer()
    {
        string[] security = [.. TlsFlags(), "client-cert-auth=true"];
        string[] revoked = etcd.HostFile("client-crl-file") is { } list ? [$"crl-file={list}"] : [];
        string[] restrictions = [.. revoked, .. AllowedNames()];
        string[] flags =
        [
            .. MemberFlags(),
            .. security,
            .. security.Select(flag => $"peer-{flag}"),
            .. restrictions.SelectMany(flag => (string[])[$"client-{flag}", $"peer-{flag}"]),
            .. ClientFlags().Select(flag => $"shadow-{flag}"),
        ];
        var data = new HostMount(ShadowPod.DataDirectoryIn(request.Directory), IsWritable: true);
        var container = Container(
            ShadowPod.Member,
            ["store", .. Dashed(flags)],
            [data],
            [.. TlsFlags(), .. revoked, .. ClientFlags()]
        );
        // The member then rejects `store standby promote`, after which the API server would stay on a read-only etcd.
        container.Add("env", new YamlSequenceNode(((string[])["namespace", "name", "uid"]).Select(PodVariable)));
        return container;
    }

    YamlMappingNode AgentContainer(AgentSettings agent)
    {
        string[] own =
        [
            $"endpoints={KubeadmShadow.ClientUrl}",
            .. ClientFlags(),
            $"scratch-dir=/{Scratch}",
            $"listen-metrics-urls=http://{new IPEndPoint(request.MetricsAddress, ShadowPod.AgentPort)}",
        ];
        var container = Container(
            ShadowPod.Agent,
            ["store", "agent", .. agent.Flags, .. Dashed(own)],
            agent.Mounts,
            ClientFlags()
        );
        ((YamlSequenceNode)container["volumeMounts"]).Add(Yaml.Parse($"name: {Scratch}\nmountPath: /{Scratch}")!);
        volumes.Add(Yaml.Parse($"name: {Scratch}\nemptyDir: {{}}")!);
        return container;
    }

    string[] MemberFlags() =>
        [
            $"name={etcd.Name}",
            $"data-dir={ShadowPod.DataDirectoryIn(request.Directory)}",
            $"shadow-of={etcd.ClientUrl}",
            $"quota-backend-bytes={etcd.Flag("quota-backend-bytes") ?? $"{etcd.EtcdQuota}"}",
            // A migration keeps the cluster ID, which must differ from etcd's and from that of any other shadow.
            $"initial-cluster-token=shadow-{new Uri(etcd.PeerUrl).Authority}",
            $"listen-client-urls={KubeadmShadow.ClientUrl}",
            $"advertise-client-urls={KubeadmShadow.ClientUrl}",
            $"listen-peer-urls=https://127.0.0.1:{ShadowPod.PeerPort}",
            $"initial-advertise-peer-urls=https://127.0.0.1:{ShadowPod.PeerPort}",
            $"listen-metrics-urls=http://{new IPEndPoint(request.MetricsAddress, ShadowPod.MetricsPort)}",
        ];

    /// <summary>The shadow has all of etcd's data, so it admits exactly the clients that etcd admits.</summary>
    string[] TlsFlags() =>
        [
            .. from flag in (string[])["cert-file", "key-file", "trusted-ca-file"]
            select etcd.HostFile(flag) is { } path
                ? $"{flag}={path}"
                : throw new MigrationException($"the etcd manifest has no --{flag}; start a shadow with --shadow-of"),
        ];

    string[] AllowedNames() =>
        etcd.Flag("client-cert-allowed-hostname") is { } names ? [$"cert-allowed-hostname={names}"] : [];

    string[] ClientFlags() =>
        etcd.ClientFiles is var (ca, certificate, key) ? [$"cacert={ca}", $"cert={certificate}", $"key={key}"] : [];

    /// <param name="tlsFlags">The flags that name etcd's certificates and keys, as NAME=PATH.</param>
    YamlMappingNode Container(string name, string[] command, IEnumerable<HostMount> paths, string[] tlsFlags)
    {
        var mounts = new YamlSequenceNode();
        foreach (var (path, isFile, isWritable) in paths.DistinctBy(mount => mount.Path))
            Mount(path, isFile ? "File" : "Directory", path, isWritable);
        // A renewal may replace the files, so their directory is mounted. Other keys, such as the CA's, are hidden.
        var files = tlsFlags.Select(flag => flag.Split('=', 2)[1]).ToList();
        foreach (var directory in files.Select(file => Path.GetDirectoryName(file)!).Distinct())
        {
            Mount(directory, "Directory", directory);
            foreach (var key in Directory.GetFiles(directory, "*.key").Except(files).Order(StringComparer.Ordinal))
                Mount("/dev/null", "CharDevice", key);
        }
        // The user is root, because only root can read kubeadm's keys.
        const string security =
            "allowPrivilegeEscalation: false\nreadOnlyRootFilesystem: true\ncapabilities: {drop: [ALL]}";
        var container = new YamlMappingNode { { "name", name }, { "image", request.Image.ToString() } };
        EtcdManifest.SetCommand(container, command);
        container.Add("terminationMessagePolicy", "FallbackToLogsOnError");
        container.Add("securityContext", Yaml.Parse(security)!);
        container.Add("volumeMounts", mounts);
        return container;

        void Mount(string source, string type, string target, bool isWritable = false)
        {
            var volume = $"{name}-{mounts.Children.Count}";
            var host = new YamlMappingNode { { "path", source }, { "type", type } };
            volumes.Add(new YamlMappingNode { { "name", volume }, { "hostPath", host } });
            var mount = new YamlMappingNode { { "name", volume }, { "mountPath", target } };
            mount.Add("readOnly", isWritable ? "false" : "true");
            // Otherwise, storage that is mounted later would hide the directory that the agent keeps writing to.
            if (isWritable && name == ShadowPod.Agent)
                mount.Add("mountPropagation", "HostToContainer");
            mounts.Add(mount);
        }
    }

    static YamlMappingNode PodVariable(string field) =>
        Yaml.Parse(
            $$"""
            name: POD_{{field.ToUpperInvariant()}}
            valueFrom: { fieldRef: { fieldPath: metadata.{{field}} } }
            """
        )!;

    static IEnumerable<string> Dashed(IEnumerable<string> flags) => flags.Select(flag => $"--{flag}");
}
