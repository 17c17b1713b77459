using System.Globalization;

namespace Benchmarks;

/// <summary>The command-line options of the benchmark.</summary>
sealed record Options
{
    public const string Usage = """
        Benchmarks the store against etcd on this machine. Both use TLS and the same disk with fsync enabled, and run in
        alternating rounds. The results and ratios are printed to standard output as Markdown.

        Options:
          --quick               Run one short round of each workload (about 3 minutes).
          --only A,B            Workloads to run: start, put, cas, get, range, watch, memory, idle, burst, standby,
                                move (default: all). The workload idle requires root. The last two measure
                                replication between clusters, which etcd does not have.
          --move-megabytes N    Size of the tenant that the workload move moves (default: 500, or 50 with --quick).
          --members N,M         Cluster sizes (default: 3).
          --outstanding N,M     Numbers of requests in flight (default: 1,64,256).
          --targets A,B         Products to measure (default: etcd,store).
          --baseline PATH       Compare the store with this store binary instead of etcd. With --tenants, also compare
                                the throughput without tenants.
          --plaintext           Switch off client and peer TLS for the workloads, --pauses and --kubernetes.
          --seconds S           Duration of one round, in seconds (default: 2).
          --rounds N            Number of rounds per product (default: 2).
          --warm S              Warm-up time per cluster, in seconds (default: 10).
          --idle S              Length of each of the two idle periods of idle and burst, in seconds (default: 45).
          --load leader|all     Members that receive the load (default: leader).
          --data-dir PATH       Parent of the members' data directories (default: out/bench in the repository).

        Long benchmarks, which run instead of the workloads unless --scale is set:
          --nodes N,M           Model the load of Kubernetes clusters with this many nodes on three members (about
                                15 minutes per size and product).
          --minutes M           With --nodes, the measured time (default: 10). Less than 10 scales compaction too.
          --pods-per-node N     With --nodes, the number of pods on each node (default: 10).
          --gpu-nodes           With --nodes, make each Node 55 KB instead of 10 KB.
          --restarts            With --nodes, restart an API server, and then each member in turn.
          --operations          With --nodes, add a member, take a backup and restore it. The run continues until
                                they are complete.
          --shadow              With --nodes, measure only etcd, first alone and then with a shadow.
          --connections N       Open this many connections to one member at once.
          --memory              Find how much of each workload etcd serves within each memory budget, and run that much
                                on one member with that budget (about 5 minutes). As root, a cgroup enforces it.
          --memory-parts A,B    Like --memory, but only these workloads: events, keys, pods, leases, watchers,
                                connections.
          --memory-scale F      With --memory, multiply the size at which each workload is capped (default: 1).
          --budget N,M          With --memory, the budgets in MiB (default: 256,1024,4096). With --endurance, the one
                                budget of each member, which a cgroup enforces. That requires root.
          --keys N,M            Fill three members with this many keys, then measure restarts and the replacement
                                of a follower under load.
          --endurance MINUTES   With --keys, measure write stalls under a steady load with compaction instead. The
                                data of one member stays in --data-dir, and later runs reuse it.
          --rate N              With --endurance, puts per second (default: 2000). Reads add a quarter of that.
          --gigabytes N         Fill one member with N GB of objects, then measure restarts, reads, compaction and
                                backups without TLS. Needs 0.4 N GB of disk space, or 2 N GB with the backup phase.
          --phases A,B          With --gigabytes, the phases to run: load, restart, read, overwrite, kill, compact,
                                defragment, snapshot, backup, reindex, delete (default: all). Until the delete phase
                                has run, the next run with the same size continues with the existing data.
          --backups             Measure full backups and restores without TLS (about 20 minutes and 15 GB of disk).
          --backup-parts A,B    Like --backups, but only these parts: pods and keys compare one member with etcd, large
                                compares it with more pods, window restores the point before an automatic full backup
                                under the load of many nodes, and latency measures writes during full backups under
                                that load, in --rounds. history simulates three agents that have days of backups, and
                                measures their monthly cost and how soon restores and queries respond.
          --backup-gigabytes N  Size of the part pods (default: 1).
          --backup-factor N     Size of the part large, as a multiple of the part pods (default: 10).
          --backup-keys N       Number of keys in the part keys, with values of 100 bytes (default: 2000000).
          --backup-nodes N      Nodes in the parts window and latency, each with --pods-per-node (default: 5000).
          --backup-seconds S    Length of the quiet and of the busy half of each round of the part latency (default:
                                20). The load has a burst every 10 seconds, so use a multiple of that.
          --backup-days N       Days of earlier backups in the part history (default: 6).
          --backup-split N      Store those days in N times as many merged backups, as a busier cluster does.
          --backup-minutes N    Simulated minutes for which the agents run in the part history (default: 90).
          --pauses              Measure how long writes stall on three members during compaction of a million
                                revisions, defragmentation, snapshots, and the loss of a follower and of the leader
                                (about 7 minutes). Includes --large-commands.
          --large-commands      Measure how long writes stall while one request deletes or restores 200000 keys, or
                                revokes their lease (about 1 minute per product).
          --large-command-keys N
                                Like --large-commands, but with N keys.
          --revisions N         Like --pauses, but with N revisions and without --large-commands.
          --kubernetes          Measure the latency of a real kube-apiserver, and the CPU time and memory of its
                                three members (about 3 minutes). Requires root.
          --tenants             Measure the isolation, memory and throughput of 100 tenants with TLS (about 5 minutes).
          --tenant-count N      Like --tenants, but with N tenants (at least 5) instead of 100.
          --flood-limit BYTES   With --tenants, the write rate limit of the flooding tenant (default: the built-in one).
          --attacks all|A,B     Measure a light tenant's latency under each attack of a hostile one (about 4 minutes).
          --scale               Run the workloads and all long benchmarks, with --keys 1000000,10000000 (about
                                50 minutes and 40 GB of disk space).

        Environment:
          STORE_BIN             Path of the store binary (`make bench` builds out/store/store).
          ETCD_BIN              Path of the etcd 3.5 binary (default: Debian's, downloaded to out/etcd).
        """;

    static readonly string[] KnownWorkloads =
    [
        "start",
        "put",
        "cas",
        "get",
        "range",
        "watch",
        "memory",
        "idle",
        "burst",
        "standby",
        "move",
    ];

    public IReadOnlyList<string> Workloads { get; init; } = KnownWorkloads;
    public IReadOnlyList<int> Members { get; init; } = [3];
    public IReadOnlyList<int> Outstanding { get; init; } = [1, 64, 256];
    public IReadOnlyList<Product> Targets { get; init; } = [Product.Etcd, Product.Store];
    public TimeSpan MeasurementDuration { get; init; } = TimeSpan.FromSeconds(2);
    public TimeSpan RampUpDuration { get; init; } = TimeSpan.FromSeconds(0.4);
    public TimeSpan WarmUpDuration { get; init; } = TimeSpan.FromSeconds(10);
    public TimeSpan IdleDuration { get; init; } = TimeSpan.FromSeconds(45);
    public int Rounds { get; init; } = 2;
    public int MovedMegabytes { get; init; } = 500;
    public bool LoadAll { get; init; }
    public bool Plaintext { get; init; }

    /// <summary>The servers to compare.</summary>
    public IReadOnlyList<Contender> Contenders =>
        Baseline is null
            ? [.. Targets.Select(Contender.Of)]
            : [new("baseline", Product.Store, Baseline), Contender.Store];

    /// <summary>
    /// Whether the standard workloads run in addition to the long-running benchmarks. By default, selecting a
    /// long-running benchmark skips the standard workloads.
    /// </summary>
    public bool Scale { get; init; }

    public bool MeasuresWorkloads =>
        Scale
        || (
            Keys.Count == 0
            && Nodes.Count == 0
            && Connections == 0
            && MemoryWorkloads.Count == 0
            && Revisions == 0
            && LargeCommandKeys == 0
            && !Kubernetes
            && !MeasuresTenants
            && Gigabytes == 0
            && BackupParts.Count == 0
        );

    /// <summary>The selected workloads that measure replication between clusters.</summary>
    public IEnumerable<string> ReplicationWorkloads => Workloads.Intersect(["standby", "move"]);

    /// <summary>The sizes of the modeled Kubernetes clusters.</summary>
    public IReadOnlyList<int> Nodes { get; init; } = [];
    public TimeSpan NodesDuration { get; init; } = TimeSpan.FromMinutes(10);
    public int PodsPerNode { get; init; } = 10;
    public bool GpuNodes { get; init; }
    public int Connections { get; init; }
    public bool Shadow { get; init; }
    public bool Restarts { get; init; }
    public bool Operations { get; init; }

    /// <summary>The workloads of the memory benchmark, or none to skip it.</summary>
    public IReadOnlyList<string> MemoryWorkloads { get; init; } = [];
    public double MemoryScale { get; init; } = 1;

    /// <summary>The memory budgets in MiB, or none for the benchmark's default.</summary>
    public IReadOnlyList<int> Budgets { get; init; } = [];

    /// <summary>The key counts for the large dataset benchmark.</summary>
    public IReadOnlyList<int> Keys { get; init; } = [];

    /// <summary>The duration of the endurance benchmark, or zero to run the large dataset benchmark.</summary>
    public TimeSpan Endurance { get; init; }

    /// <summary>The number of puts per second in the endurance benchmark.</summary>
    public double Rate { get; init; } = 2_000;

    /// <summary>The total size of the values for the capacity benchmark, or zero to skip it.</summary>
    public double Gigabytes { get; init; }

    public IReadOnlyList<CapacityPhase> Phases { get; init; } = Enum.GetValues<CapacityPhase>();

    public IReadOnlyList<BackupPart> BackupParts { get; init; } = [];
    public double BackupGigabytes { get; init; } = 1;
    public double BackupFactor { get; init; } = 10;
    public int BackupKeys { get; init; } = 2_000_000;
    public int BackupNodes { get; init; } = 5_000;
    public TimeSpan BackupPeriod { get; init; } = TimeSpan.FromSeconds(20);
    public double BackupDays { get; init; } = 6;
    public int BackupSplit { get; init; } = 1;
    public int BackupMinutes { get; init; } = 90;

    /// <summary>The number of revisions for the pause benchmark, or zero to skip it.</summary>
    public int Revisions { get; init; }

    /// <summary>The number of keys that one large command changes, or zero to skip that benchmark.</summary>
    public int LargeCommandKeys { get; init; }
    public bool Kubernetes { get; init; }

    /// <summary>The number of active tenants for the tenant benchmark, or zero to skip it.</summary>
    public int Tenants { get; init; }

    /// <summary>The names of the <see cref="HostileTenant.Attacks"/> to measure.</summary>
    public IReadOnlyList<string> Attacks { get; init; } = [];

    public bool MeasuresTenants => Tenants > 0 || Attacks.Count > 0;

    /// <summary>The write rate limit of the flooding tenant in bytes per second, or zero for the default.</summary>
    public long FloodLimit { get; init; }

    /// <summary>The path of a store binary to compare with, or <c>null</c>.</summary>
    public string? Baseline { get; init; }
    public string DirectoryPath { get; init; } = Path.Combine(Repository.Root, "out/bench");

    /// <summary>Parses the command line.</summary>
    /// <exception cref="FormatException">An option is unknown or invalid.</exception>
    public static Options Parse(string[] arguments)
    {
        var options = new Options();
        for (var i = 0; i < arguments.Length; i++)
        {
            if (options.With(arguments[i]) is { } chosen)
            {
                options = chosen;
                continue;
            }
            if (i + 1 == arguments.Length)
                throw new FormatException($"{arguments[i]} is not a known option or requires a value.");
            options = options.With(arguments[i], arguments[++i]);
        }
        if (options.Endurance > TimeSpan.Zero && options.Keys.Count != 1)
            throw new FormatException("--endurance requires --keys with one number, such as --keys 10000000.");
        if (options.Endurance > TimeSpan.Zero && options.Budgets.Count > 1)
            throw new FormatException("--endurance takes one --budget, such as --budget 2048.");
        return options;
    }

    /// <summary>
    /// Applies an option that has no value. Returns <c>null</c> if <paramref name="name"/> is not such an option.
    /// </summary>
    Options? With(string name) =>
        name switch
        {
            "--quick" => this with
            {
                MeasurementDuration = TimeSpan.FromSeconds(1),
                RampUpDuration = TimeSpan.FromSeconds(0.3),
                WarmUpDuration = TimeSpan.FromSeconds(4),
                IdleDuration = TimeSpan.FromSeconds(10),
                Rounds = 1,
                MovedMegabytes = 50,
            },
            "--plaintext" => this with { Plaintext = true },
            "--scale" => With("--pauses")!.With("--kubernetes")!.With("--tenants")!.With("--attacks", "all") with
            {
                Scale = true,
                Keys = [1_000_000, 10_000_000],
            },
            "--pauses" => With("--large-commands")! with { Revisions = 1_000_000 },
            "--large-commands" => this with { LargeCommandKeys = 200_000 },
            "--kubernetes" => this with { Kubernetes = true },
            "--backups" => this with
            {
                BackupParts = BackupParts.Count > 0 ? BackupParts : Enum.GetValues<BackupPart>(),
            },
            "--memory" => this with
            {
                MemoryWorkloads = MemoryWorkloads.Count > 0 ? MemoryWorkloads : MemoryBenchmark.Names,
            },
            "--gpu-nodes" => this with { GpuNodes = true },
            "--operations" => this with { Operations = true },
            "--shadow" => this with { Shadow = true },
            "--restarts" => this with { Restarts = true },
            "--tenants" => this with { Tenants = 100 },
            _ => null,
        };

    Options With(string name, string value) =>
        name switch
        {
            "--only" => this with { Workloads = [.. value.Split(',').Select(ValidateWorkload)] },
            "--members" => this with { Members = Numbers(value) },
            "--outstanding" => this with { Outstanding = Numbers(value) },
            "--targets" => this with
            {
                Targets = [.. value.Split(',').Select(t => Enum.Parse<Product>(t, ignoreCase: true))],
            },
            "--seconds" => this with { MeasurementDuration = Seconds(value) },
            "--rounds" => this with { Rounds = int.Parse(value, CultureInfo.InvariantCulture) },
            "--move-megabytes" => this with { MovedMegabytes = int.Parse(value, CultureInfo.InvariantCulture) },
            "--warm" => this with { WarmUpDuration = Seconds(value) },
            "--idle" => this with { IdleDuration = Seconds(value) },
            "--large-command-keys" => this with { LargeCommandKeys = int.Parse(value, CultureInfo.InvariantCulture) },
            "--nodes" => this with { Nodes = Numbers(value) },
            "--connections" => this with { Connections = Numbers(value)[0] },
            "--memory-parts" => value.Split(',').Except(MemoryBenchmark.Names).Any()
                ? throw new FormatException($"{name} must be any of {string.Join(", ", MemoryBenchmark.Names)}.")
                : this with
                {
                    MemoryWorkloads = value.Split(','),
                },
            "--memory-scale" => double.Parse(value, CultureInfo.InvariantCulture) is >= 0.01 and <= 1_000 and var scale
                ? this with
                {
                    MemoryScale = scale,
                }
                : throw new FormatException($"{name} must be from 0.01 to 1000."),
            "--budget" => Numbers(value).Min() >= 256
                ? this with
                {
                    Budgets = Numbers(value),
                }
                : throw new FormatException($"{name} must be at least 256."),
            "--minutes" => this with { NodesDuration = Seconds(value) * 60 },
            "--pods-per-node" => this with { PodsPerNode = int.Parse(value, CultureInfo.InvariantCulture) },
            "--keys" => this with { Keys = Numbers(value) },
            "--endurance" => this with { Endurance = Seconds(value) * 60 },
            "--rate" => this with { Rate = double.Parse(value, CultureInfo.InvariantCulture) },
            "--gigabytes" => this with { Gigabytes = double.Parse(value, CultureInfo.InvariantCulture) },
            "--phases" => this with { Phases = Names<CapacityPhase>(name, value) },
            "--backup-parts" => this with { BackupParts = Names<BackupPart>(name, value) },
            "--backup-gigabytes" => this with { BackupGigabytes = double.Parse(value, CultureInfo.InvariantCulture) },
            "--backup-factor" => this with { BackupFactor = double.Parse(value, CultureInfo.InvariantCulture) },
            "--backup-seconds" => this with { BackupPeriod = Seconds(value) },
            "--backup-days" => this with { BackupDays = double.Parse(value, CultureInfo.InvariantCulture) },
            "--backup-split" => this with { BackupSplit = int.Parse(value, CultureInfo.InvariantCulture) },
            "--backup-minutes" => this with { BackupMinutes = int.Parse(value, CultureInfo.InvariantCulture) },
            "--backup-keys" => this with { BackupKeys = int.Parse(value, CultureInfo.InvariantCulture) },
            "--backup-nodes" => this with { BackupNodes = int.Parse(value, CultureInfo.InvariantCulture) },
            "--revisions" => this with { Revisions = int.Parse(value, CultureInfo.InvariantCulture) },
            "--tenant-count" => Numbers(value) is [> Disturbances.Count and var tenants]
                ? this with
                {
                    Tenants = tenants,
                }
                : throw new FormatException($"--tenant-count must be a number above {Disturbances.Count}."),
            "--baseline" => File.Exists(value)
                ? this with
                {
                    Baseline = Path.GetFullPath(value),
                }
                : throw new FormatException($"--baseline {value} does not exist."),
            "--attacks" => this with { Attacks = ParseAttacks(value) },
            "--flood-limit" => this with { FloodLimit = long.Parse(value, CultureInfo.InvariantCulture) },
            "--load" => this with { LoadAll = value == "all" },
            "--data-dir" => this with { DirectoryPath = value },
            _ => throw new FormatException($"Unknown option {name}."),
        };

    static string ValidateWorkload(string workload) =>
        KnownWorkloads.Contains(workload)
            ? workload
            : throw new FormatException(
                $"Unknown workload {workload} for --only; use any of {string.Join(", ", KnownWorkloads)}."
            );

    static T[] Names<T>(string option, string value)
        where T : struct, Enum =>
        [
            .. value
                .Split(',')
                .Select(name =>
                    Enum.TryParse<T>(name, ignoreCase: true, out var known) && Enum.IsDefined(known)
                        ? known
                        : throw new FormatException($"Unknown value {name} for {option}.")
                ),
        ];

    static string[] ParseAttacks(string value)
    {
        string[] known = [.. HostileTenant.Attacks.Select(attack => attack.Name)];
        var names = value == "all" ? known : value.Split(',');
        return names.Except(known).Any()
            ? throw new FormatException($"--attacks must be all, or any of {string.Join(", ", known)}.")
            : names;
    }

    static int[] Numbers(string value) => [.. value.Split(',').Select(n => int.Parse(n, CultureInfo.InvariantCulture))];

    static TimeSpan Seconds(string value) => TimeSpan.FromSeconds(double.Parse(value, CultureInfo.InvariantCulture));
}
