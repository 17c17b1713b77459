using System.Collections.Immutable;
using System.Diagnostics;
using Store.Protocol;

namespace Chaos.Tests;

/// <summary>A network namespace with a disk, on which one member and its backup agent run.</summary>
sealed class Host : IAsyncDisposable
{
    readonly ChaosCluster cluster;
    int generation;

    public Host(ChaosCluster cluster, int index)
    {
        this.cluster = cluster;
        Index = index;
        Executable = cluster.Options.Program;
        DirectoryPath = Directory.CreateDirectory(Path.Combine(cluster.DirectoryPath, Name)).FullName;
        // etcd does not sync the rename that installs a snapshot. After a power loss, it then serves its previous
        // database as if that contained the snapshot (seed 819154070).
        Disk = new Disk(DirectoryPath, syncsDirectories: !cluster.Options.IsStore);
        Member = new Service(Name, MemberProgram, cluster.History, cluster.Options.Output) { MayExit = MayExit };
        Agent = new Service($"{Name}-agent", AgentProgram, cluster.History, cluster.Options.Output);
        Clock = index == 0 && cluster.Options.HasFaultyClock ? new FakeWallClock() : null;
    }

    public int Index { get; }
    public string Name => $"m{Index}";
    public string DirectoryPath { get; }
    public string DataDirectory => Path.Combine(Disk.MountPoint, "data");
    public string ClientUrl => $"https://{cluster.Network.AddressOf(Index)}:2379";
    public string PeerUrl => $"https://{cluster.Network.AddressOf(Index)}:2380";
    public Disk Disk { get; }
    public Service Member { get; }
    public Service Agent { get; }
    public FakeWallClock? Clock { get; }

    /// <summary>The program that the member and its agent run the next time they start.</summary>
    public string Executable { get; set; }

    /// <summary>The name in the history. It changes when the member can no longer know what it has served.</summary>
    public string Incarnation => generation == 0 ? Name : $"{Name}.{generation}";

    /// <summary>The exit codes with which the member may react to the injected faults.</summary>
    public ImmutableList<ExitCode> ExpectedExits { get; set; } = [];

    public void BeginIncarnation() => generation++;

    public override string ToString() => Name;

    public async ValueTask DisposeAsync()
    {
        Agent.Dispose();
        Member.Dispose();
        Clock?.Dispose();
        await Disk.DisposeAsync();
    }

    /// <summary>
    /// etcd has no distinct exit codes. It also exits if it starts to serve between the replacement of its certificate
    /// and that of its key (serveCtx.registerGateway).
    /// </summary>
    bool MayExit(int code) =>
        cluster.Options.IsStore
            ? ExpectedExits.Contains((ExitCode)code)
            : !ExpectedExits.IsEmpty || cluster.History.Now - cluster.ReissuedAt < TimeSpan.FromSeconds(5);

    ProcessStartInfo MemberProgram()
    {
        // Short logs and intervals make snapshots, scrubs and progress notifications frequent. The first host always
        // sends snapshots, and the others serve followers from their WAL.
        string[] tuning = cluster.Options.IsStore
            ?
            [
                "--snapshot-catchup-entries=100",
                $"--snapshot-catchup-bytes={(Index == 0 ? "0" : "64MiB")}",
                "--scrub-interval=5s",
                "--watch-progress-notify-interval=500ms",
            ]
            : ["--snapshot-count=1000", "--experimental-watch-progress-notify-interval=500ms"];
        var program = Program([
            $"--name={Name}",
            $"--data-dir={DataDirectory}",
            $"--listen-client-urls={ClientUrl}",
            $"--advertise-client-urls={ClientUrl}",
            $"--listen-peer-urls={PeerUrl}",
            $"--initial-advertise-peer-urls={PeerUrl}",
            $"--initial-cluster={string.Join(',', cluster.Hosts.Select(host => $"{host.Name}={host.PeerUrl}"))}",
            $"--initial-cluster-state={(generation == 0 ? "new" : "existing")}",
            .. cluster.Certificates.MemberFlags,
            .. tuning,
        ]);
        foreach (var (name, value) in Clock?.Variables ?? [])
            program.Environment[name] = value;
        return program;
    }

    ProcessStartInfo AgentProgram() =>
        Program([
            "agent",
            $"--endpoints={ClientUrl}",
            .. cluster.BackupFlags,
            $"--scratch-dir={Path.Combine(DirectoryPath, "scratch")}",
            .. cluster.AgentCredentials,
            .. cluster.AgentPolicy,
        ]);

    ProcessStartInfo Program(string[] arguments) =>
        new("nsenter", [cluster.Network.EnterOption(Index), Executable, .. arguments])
        {
            Environment = { ["NO_PROXY"] = "*", ["STORE_STACK_TRACE"] = "1" },
        };
}
