using System.Collections.Concurrent;
using System.Security.Cryptography;

namespace Chaos.Tests;

/// <summary>The hosts, certificates and client connections of one run.</summary>
sealed class ChaosCluster : IAsyncDisposable
{
    readonly ConcurrentDictionary<(Host, string User), Lazy<Connection>> connections = [];
    readonly HashSet<string> certifiedUsers = [];
    readonly PeriodicTimer restartTimer = new(TimeSpan.FromMilliseconds(500));
    readonly Task supervisor;

    ChaosCluster(RunOptions options, History history, Network network)
    {
        Options = options;
        History = history;
        Network = network;
        Certificates = new(["127.0.0.1", .. Enumerable.Range(0, options.Members).Select(network.AddressOf)]);
        Hosts = [.. Enumerable.Range(0, options.Members).Select(index => new Host(this, index))];
        supervisor = SuperviseAsync();
    }

    public RunOptions Options { get; }
    public History History { get; }
    public Network Network { get; }
    public ClusterCertificates Certificates { get; }
    public IReadOnlyList<Host> Hosts { get; }
    public string DirectoryPath { get; } = Directory.CreateTempSubdirectory("store-chaos-").FullName;
    public string BackupLocation => Path.Combine(DirectoryPath, "backups");
    string BackupKey => Path.Combine(DirectoryPath, "key");
    public string[] BackupFlags => [$"--location={BackupLocation}", $"--encryption-key-file={BackupKey}"];

    public string[] AgentCredentials =>
        [
            $"--cacert={Certificates.ClientFiles.CA}",
            $"--cert={Certificates.Files[$"{Users.Agent}.crt"]}",
            $"--key={Certificates.Files[$"{Users.Agent}.key"]}",
        ];

    /// <summary>The schedule and retention flags with which the agents start.</summary>
    public string[] AgentPolicy { get; private set; } = [];

    /// <summary>The largest number of members that can fail while the others have a quorum.</summary>
    public int Minority => (Hosts.Count - 1) / 2;

    public static async Task<ChaosCluster> CreateAsync(RunOptions options, History history) =>
        new(options, history, await Network.CreateAsync(options.Members));

    public async Task StartAsync()
    {
        // The store sizes its WAL segments and memtables by the disk, so a small disk makes it rotate them often.
        await Task.WhenAll(Hosts.Select(host => host.Disk.FormatAsync(mebibytes: Options.IsStore ? 256 : 1024)));
        foreach (var host in Hosts)
            host.Member.Start();
        await WaitUntilHealthyAsync(Hosts);
    }

    public void StartAgents()
    {
        Directory.CreateDirectory(BackupLocation);
        File.WriteAllText(BackupKey, RandomNumberGenerator.GetHexString(64));
        Certify(Users.Agent);
        RestartAgents(["--full-interval=1m"]);
    }

    public void StopAgents()
    {
        foreach (var host in Hosts)
            host.Agent.Kill();
    }

    public void RestartAgents(string[] policy)
    {
        StopAgents();
        AgentPolicy = policy;
        foreach (var host in Hosts)
            host.Agent.Start();
    }

    /// <summary>Runs a command of the store that reads the backups.</summary>
    public Task<ShellResult> RunOnBackupsAsync(string[] arguments) =>
        Shell.RunAsync(Hosts[0].Executable, [.. arguments, .. BackupFlags], null, Wait.DefaultTimeout);

    /// <summary>Returns the connection that all clients of a user share.</summary>
    public Connection Connect(Host host, string user = Users.Root) =>
        connections.GetOrAdd((host, user), _ => new(() => Open(host.ClientUrl, () => host.Incarnation, user))).Value;

    /// <summary>Opens a connection, which the caller must dispose.</summary>
    /// <param name="history">The history that records its calls, if not this cluster's.</param>
    public Connection Open(string url, Func<string> member, string user, History? history = null)
    {
        Certify(user);
        return new(url, member, user, Certificates.ForUser(user), history ?? History);
    }

    /// <summary>When the last replacement of the certificate files began.</summary>
    public TimeSpan? ReissuedAt { get; private set; }

    public void ReissueCertificates()
    {
        lock (certifiedUsers)
        {
            ReissuedAt = History.Now;
            Certificates.Reissue();
            foreach (var user in certifiedUsers)
                Certificates.IssueClient(user);
        }
    }

    /// <summary>Returns the host that reports itself as the leader, or <c>null</c> if none does so quickly.</summary>
    public async Task<Host?> FindLeaderAsync()
    {
        var timeout = TimeSpan.FromMilliseconds(300);
        var calls = await Task.WhenAll(Hosts.Select(host => Connect(host).CallAsync(new StatusRequest(), timeout)));
        return Hosts.FirstOrDefault(host =>
            calls[host.Index].Response is StatusResponse status && status.Leader == status.Header.MemberId
        );
    }

    /// <summary>Waits until each host has served a linearizable read and has reported no error or alarm.</summary>
    public async Task WaitUntilHealthyAsync(IEnumerable<Host> hosts)
    {
        foreach (var host in hosts)
            await Wait.UntilAsync(() => FindProblemAsync(Connect(host)), description: $"{host} is healthy");
    }

    public async ValueTask DisposeAsync()
    {
        restartTimer.Dispose();
        await supervisor;
        foreach (var connection in connections.Values)
            connection.Value.Dispose();
        foreach (var host in Hosts)
            await host.DisposeAsync();
        await Network.DisposeAsync();
        Certificates.Dispose();
        Directory.Delete(DirectoryPath, recursive: true);
    }

    static async Task<string?> FindProblemAsync(Connection member)
    {
        if (await member.CallAsync(new RangeRequest { Key = Keys.Register(0) }) is { Response: null } read)
            return read.ToString();
        var status = await member.CallAsync(new StatusRequest());
        return status.Response is StatusResponse { Errors: [] } ? null : status.ToString();
    }

    void Certify(string user)
    {
        lock (certifiedUsers)
            if (certifiedUsers.Add(user))
                Certificates.IssueClient(user);
    }

    async Task SuperviseAsync()
    {
        while (await restartTimer.WaitForNextTickAsync())
            foreach (var service in Hosts.SelectMany(host => new[] { host.Member, host.Agent }))
                service.RestartIfExited();
    }
}
