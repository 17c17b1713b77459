using System.Collections.Concurrent;
using Store.Protocol.Replication;
using static Store.Protocol.Replication.ReplicationService;

namespace Testing;

/// <summary>One cluster of a <see cref="SiteGroup"/>. The other sites reach each member through a proxy.</summary>
public sealed class LoopbackSite : IAsyncDisposable
{
    /// <summary>Each process gets new connections, so that no client waits for its reconnect backoff.</summary>
    readonly ConcurrentDictionary<(string User, int Process), UserClient> clients = [];

    internal LoopbackSite(string name, LoopbackCluster cluster)
    {
        Name = name;
        Cluster = cluster;
        var ports = cluster.Members.Select(_ => Ports.Allocate()).ToList();
        Proxies = [.. ports.Select((port, index) => new TcpProxy(port, cluster[index].ClientPort))];
        Urls = [.. ports.Select(port => $"https://127.0.0.1:{port}")];
    }

    public string Name { get; }

    public LoopbackCluster Cluster { get; }

    public IReadOnlyList<TcpProxy> Proxies { get; }

    public IReadOnlyList<string> Urls { get; }

    /// <summary>The member to which clients connect.</summary>
    public MemberProcess Member { get; set; } = null!;

    public UserClient Root => As("root");

    public ReplicationServiceClient Links => new(Root.Invoker);

    public UserClient As(string user)
    {
        var member = Member;
        return clients.GetOrAdd((user, member.ProcessId), _ =>
            UserClient.ConnectWithCertificate(member, user, Cluster.Certificates!)
        );
    }

    /// <summary>Starts the members that are not running, and waits until they accept connections.</summary>
    public Task StartAsync(params string[] flags) =>
        StartAsync([.. Cluster.Members.Where(member => !member.IsRunning)], flags);

    public async Task StartAsync(IReadOnlyList<MemberProcess> members, params string[] flags)
    {
        var isConnected = Member is { IsRunning: true };
        foreach (var member in members)
            member.Start(flags);
        foreach (var member in members)
            await member.WaitUntilListeningAsync(default);
        if (!isConnected)
            Member = members[0];
    }

    public void Kill()
    {
        foreach (var member in Cluster.Members)
            member.Kill();
    }

    public async Task<UserClient> CreateTenantAsync(string name)
    {
        await Root.Auth.UserAddAsync(new() { Name = name, Password = TenantCluster.PasswordOf(name) });
        await Root.Tenants.CreateAsync(new() { Name = name, Users = { name } });
        return As(name);
    }

    public Task<ReplicationStatus> StatusAsync() => UntilAsync(_ => true);

    public Task<ReplicationStatus> UntilAsync(Func<ReplicationStatus, bool> condition) =>
        Links.UntilAsync(status => status.Cluster is not null && condition(status), default);

    public Task<ReplicationStatus> UntilRoleAsync(ClusterRole role) => UntilAsync(status => status.Role == role);

    /// <summary>Waits until only contact or <c>store standby resume</c> lets the site serve.</summary>
    public async Task<string> UntilWaitingAsync() => (await UntilAsync(status => status.WaitId.Length > 0)).WaitId;

    public Task<ReplicationStatus> UntilProblemAsync(ProblemReason reason) =>
        UntilAsync(status => status.Cluster.Progress.Problem?.Reason == reason);

    public Task<ReplicationStatus> UntilFollowingAsync(long revision) =>
        UntilAsync(status =>
            status
                is {
                    Role: ClusterRole.Standby,
                    Cluster: { Link: { Stage: LinkStage.Following, Copy: null }, Progress.Problem: null }
                }
            && status.Header.Revision >= revision
        );

    /// <summary>Runs <c>store standby</c> as root.</summary>
    public Task<ShellResult> TryAsync(string arguments, string? input = null) =>
        StoreAsync($"standby {arguments}", input);

    /// <summary>Runs <c>store erase-history</c> as root.</summary>
    public Task<ShellResult> TryEraseHistoryAsync() => StoreAsync("erase-history --yes", input: null);

    /// <summary>Runs any <c>store</c> command as root.</summary>
    public Task<ShellResult> StoreAsync(string line, string? input = null) =>
        Shell.RunAsync(Member.Program, [.. line.Split(' '), .. Root.Flags], null, Wait.DefaultTimeout, input);

    /// <summary>Runs a <c>store standby</c> command that must succeed, and returns its output.</summary>
    public async Task<string> RunAsync(string arguments, string? input = null) =>
        (await TryAsync(arguments, input)).Succeeded().Output;

    /// <summary>Runs a <c>store standby</c> command that must fail, and returns its error.</summary>
    public async Task<string> FailAsync(string arguments) =>
        await TryAsync(arguments) is var result && result.ExitCode == 1
            ? result.Error
            : throw new InvalidOperationException($"{arguments}: {result}");

    /// <summary>Returns the body of a GET request, preceded by its status code.</summary>
    public async Task<string> ProbeAsync(string path = "/primary")
    {
        using var http = new HttpClient(Member.NewHandler());
        using var response = await http.GetAsync(new Uri(Member.ClientUrl + path));
        return $"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}";
    }

    /// <summary>Waits for a response that contains a text. A member binds its port before it responds.</summary>
    public Task UntilProbeAsync(string path, string text) =>
        Wait.ForAsync(
            () => ProbeAsync(path),
            response => response.Contains(text, StringComparison.Ordinal),
            isTransient: failure => failure is HttpRequestException or TaskCanceledException
        );

    public Task<double> MetricAsync(string series) => Member.MetricAsync($"storecluster_replication_{series}");

    public async ValueTask DisposeAsync()
    {
        foreach (var client in clients.Values)
            client.Dispose();
        foreach (var proxy in Proxies)
            await proxy.DisposeAsync();
        await Cluster.DisposeAsync();
    }
}
