using System.Net.Security;
using Store.Cli.Connections;
using Store.Client;
using Store.Config;
using Store.Migrate;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replication;
using Store.Storage.Files;
using Store.Telemetry.Logging;

namespace Store.Kubeadm;

/// <summary>Checks, without changing anything, that a node can be migrated.</summary>
sealed class Preflight(NodeContext node)
{
    /// <summary>The space for the new server's WAL and disk reserve.</summary>
    const long FixedBytes = 1L << 30;

    static readonly TimeSpan PeerTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Returns the nodes of the cluster, sorted by name.</summary>
    /// <exception cref="RequestFailedException">A member has not finished joining.</exception>
    public static IReadOnlyList<ControlPlaneNode> NodesOf(IReadOnlyList<Member> members, EtcdManifest manifest)
    {
        if (members.FirstOrDefault(member => member.IsLearner || member.ClientURLs.Count == 0) is { } joining)
            throw new RequestFailedException(
                $"the member at {joining.PeerURLs[0]} has not finished joining; wait for it, or run `etcdctl member"
                    + $" remove {joining.ID:x}` if its join has failed"
            );
        // A restore without member flags records http://localhost:2380, which a single member never uses.
        if (members.Count == 1)
            return [manifest.Node];
        List<ControlPlaneNode> nodes =
        [
            .. from member in members
            select member.PeerURLs.Contains(manifest.PeerUrl)
                ? new ControlPlaneNode(member.Name, manifest.PeerUrl, manifest.ClientUrl)
                : new(member.Name, member.PeerURLs[0], member.ClientURLs[0]),
        ];
        if (!nodes.Exists(node => node.PeerUrl == manifest.PeerUrl))
            throw new MigrationException(
                $"no member has the manifest's peer URL {manifest.PeerUrl}; correct it with `etcdctl member update`"
            );
        return [.. nodes.OrderBy(node => node.Name, StringComparer.Ordinal)];
    }

    /// <summary>Returns the problem if the kubelet does not run the member from the manifest, or <c>null</c>.</summary>
    public static string? CheckStaticPods(NodeFiles files, EtcdManifest member) =>
        Kubelet.CheckDirectory(files.Manifests)
        ?? new StaticPods(files.Manifests).Check(member, ServerProcesses.IsRunningOn(member));

    /// <summary>Runs all checks, and returns the problems that they found.</summary>
    public async Task<IReadOnlyList<string>> RunAsync()
    {
        List<string?> problems = [CheckFlags(), CheckStaticPods(node.Files, node.Old)];
        foreach (var member in node.Plan.Nodes)
            problems.AddRange(await CheckAsync(() => CheckMemberAsync(member)), await CheckPeerAsync(member));
        problems.Add(await CheckAsync(CheckDiskAsync));
        if (node.Plan.Target == ServerKind.StoreCluster && node.Shadow.Pod is not null)
            problems.Add(await CheckShadowAsync());
        if (node.Plan.Target == ServerKind.Etcd)
            problems.Add(await CheckAsync(async () => CheckQuota(node.New, (await node.Local.StatusAsync()).DbSize)));
        problems.Add(await CheckAsync(CheckConfigurationAsync));
        return [.. problems.OfType<string>().Distinct(StringComparer.Ordinal)];
    }

    /// <summary>Returns the problem if etcd would reject writes to a database of this size, or <c>null</c>.</summary>
    public static string? CheckQuota(EtcdManifest etcd, long databaseBytes) =>
        databaseBytes < etcd.EtcdQuota * 0.9
            ? null
            : $"the database ({ByteSize.FormatBinary(databaseBytes)}) is too large for etcd's quota"
                + $" ({ByteSize.FormatBinary(etcd.EtcdQuota)}); raise --quota-backend-bytes in the etcd manifests";

    /// <summary>Returns the problem if the data directory has no room for this much data, or <c>null</c>.</summary>
    public static string? CheckDisk(EtcdManifest member, long dataBytes)
    {
        var required = dataBytes + FixedBytes;
        var free = Volume.ForPath(member.HostDataDirectory).FreeBytes;
        return free >= required
            ? null
            : $"{member.HostDataDirectory} has {ByteSize.FormatBinary(free)} of free space, but the migration needs"
                + $" {ByteSize.FormatBinary(required)}; expand the volume, or move unrelated files to another disk";
    }

    static async Task<string?> CheckAsync(Func<Task<string?>> check)
    {
        try
        {
            return await check();
        }
        catch (RequestFailedException e)
        {
            return e.Message;
        }
    }

    /// <summary>Parses the flags as the member will. The bridge pod performs the same check for etcd.</summary>
    string? CheckFlags() =>
        node.Plan.Target == ServerKind.StoreCluster
        && CommandLine.Parse([.. node.New.Command.Skip(1)], _ => null) is CommandLine.Invalid invalid
            ? $"StoreCluster rejects the flags in the etcd manifest: {invalid.Message}"
            : null;

    async Task<string?> CheckMemberAsync(ControlPlaneNode member)
    {
        using var server = node.Connect(member.ClientUrl);
        try
        {
            var status = await server.StatusAsync();
            return status.Errors.Count == 0
                ? null
                : $"the cluster reports {string.Join(", ", status.Errors.Select(error => error.Trim()))}; resolve this"
                    + $" first";
        }
        catch (RequestFailedException e)
        {
            return $"cannot query the member {member.Name} ({e.Message}); start it, or remove it if its node is"
                + " permanently lost";
        }
    }

    /// <summary>
    /// Connects as the new member will. Running members keep their connections open for months, so they hide expired
    /// certificates and new firewall rules until the next restart.
    /// </summary>
    async Task<string?> CheckPeerAsync(ControlPlaneNode member)
    {
        try
        {
            using var handler = new SocketsHttpHandler { UseProxy = false, SslOptions = PeerTls() };
            using var http = new HttpClient(handler) { Timeout = PeerTimeout };
            using var response = await http.GetAsync(new Uri(new(member.PeerUrl), "/version"), node.Progress.Stopping);
            return null;
        }
        catch (Exception e)
            when (e
                    is HttpRequestException
                        or IOException
                        or ClientException
                        or TaskCanceledException { InnerException: TimeoutException }
            )
        {
            return $"cannot connect to {member.PeerUrl} with this node's peer certificate"
                + $" ({e.GetBaseException().Message}); check the firewall, and run `kubeadm certs check-expiration`";
        }
    }

    SslClientAuthenticationOptions PeerTls()
    {
        var certificate = node.Old.HostFile("peer-cert-file") is { } file
            ? CredentialFiles.ReadCertificate(file, node.Old.HostFile("peer-key-file") ?? file)
            : null;
        var trust = new ServerTrust(node.Old.HostFile("peer-trusted-ca-file"), "set --peer-trusted-ca-file");
        return trust.SslOptions(insecureSkipVerify: false, certificate);
    }

    /// <summary>The first node holds a snapshot and the copy at the same time. Every node keeps its old data.</summary>
    async Task<string?> CheckDiskAsync() =>
        CheckDisk(node.Old, (await node.Local.StatusAsync()).DbSize * (node.IsFirst ? 2 : 1));

    async Task<string?> CheckShadowAsync()
    {
        const string Remove = "run `store kubeadm shadow remove` to migrate without its history";
        if (!node.IsFirst)
            return $"the migration starts on {node.Plan.First.Name}, and cannot use the shadow on this node; {Remove}";
        using var shadow = node.Connect(KubeadmShadow.ClientUrl);
        try
        {
            return
                (await shadow.ReplicationAsync()).Cluster
                    is { Link: { Stage: LinkStage.Following, Copy: null, Divergence: null }, Progress.Problem: null }
                ? CheckDisk(node.Old, 2 * (await shadow.StatusAsync()).DbSize)
                : $"the shadow does not follow etcd; see `store standby status`, or {Remove}";
        }
        catch (RequestFailedException e)
        {
            return $"cannot query the shadow ({e.Message}); repair it with `store kubeadm shadow start`, or {Remove}";
        }
    }

    async Task<string?> CheckConfigurationAsync()
    {
        await node.ControlPlane.ConfigureAsync(node.Plan, dryRun: true);
        return null;
    }
}
