using System.Globalization;
using System.Text;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;

namespace Operator.Tests;

/// <summary>Represents the contents of a volume. A volume is either empty or contains the data of one member.</summary>
sealed class Disk
{
    public StoreGroup? Group { get; set; }
    public ulong MemberId { get; set; }
    public ulong Applied { get; set; }
    public DateTimeOffset Written { get; set; }
}

/// <summary>Represents a store process that runs in a pod.</summary>
sealed record StoreProcess(string Ip, string Name, StoreGroup Group, ulong MemberId, Disk Disk)
{
    /// <summary>The mounted certificate files, which the process reads for every handshake.</summary>
    public MountedSecrets? Certificates { get; init; }

    public required IReadOnlyDictionary<string, string> Flags { get; init; }

    /// <summary>Returns whether the client port serves the given URL scheme.</summary>
    public bool Listens(string scheme) =>
        Flags["listen-client-urls"].Contains($"{scheme}://", StringComparison.Ordinal);

    /// <summary>Whether the process listens on the port that clients and the operator use.</summary>
    public bool ServesClients =>
        Flags["listen-client-urls"].Contains($":{Core.Model.Ports.Client}", StringComparison.Ordinal);

    public bool RequiresClientCertificate => Flags.ContainsKey("trusted-ca-file");

    /// <summary>The setup password, or <c>null</c> unless the process runs with --require-auth.</summary>
    public string? SetupPassword { get; init; }

    /// <summary>The flags of the backup agent sidecar, or <c>null</c> if the pod has no agent.</summary>
    public IReadOnlyDictionary<string, string>? Agent { get; init; }

    /// <summary>
    /// Whether the process can reach its peers. This requires that the peer URLs refer to the namespace of the process,
    /// or that the process overrides the peer namespace.
    /// </summary>
    public bool CanReachPeers { get; init; } = true;

    /// <summary>
    /// A function that falsifies the member list to simulate a compromised member, or <c>null</c> for a normal member.
    /// </summary>
    public Func<IReadOnlyList<GroupMember>, IReadOnlyList<GroupMember>>? ForgeMemberList { get; set; }

    /// <summary>
    /// A forged status response that simulates a compromised member, or <c>null</c> for a normal member.
    /// </summary>
    public StatusResponse? ForgedStatus { get; set; }

    /// <summary>
    /// A function that forges gRPC responses to simulate a compromised member, or <c>null</c> for a normal member. If
    /// the function returns <c>null</c>, the real response is sent.
    /// </summary>
    public Func<string, IMessage?>? ForgeResponse { get; set; }
}

sealed class GroupMember
{
    public required ulong Id { get; init; }
    public required string PeerUrl { get; set; }
    public string Name { get; set; } = "";
    public bool Learner { get; set; }

    /// <summary>The highest feature level of the image that the member last started with.</summary>
    public uint NewestLevel { get; set; }
    public StoreProcess? Process { get; set; }
    public bool Started => Name.Length > 0;
}

/// <summary>Represents the global state of one store cluster: its members, commit index and leader.</summary>
sealed class StoreGroup(string token, ulong id, TimeProvider time)
{
    public string Token { get; } = token;
    public ulong Id { get; } = id;
    public List<GroupMember> Members { get; } = [];
    public SimulatedUsers Users { get; } = new(time);
    public ulong Committed { get; set; } = 5000;

    /// <summary>The feature level, or 0 until the first member has started.</summary>
    public uint FeatureLevel { get; set; }

    /// <summary>The revision bump that was applied when the cluster was restored, or rose above a floor.</summary>
    public ulong RevisionBump { get; set; }

    public long Revision => (long)(RevisionBump + Committed);

    /// <summary>
    /// The location of the backup that the cluster was restored from, or <c>null</c> if it started empty.
    /// </summary>
    public string? RestoredFrom { get; init; }

    /// <summary>The link to etcd, or <c>null</c> unless the cluster was bootstrapped as a shadow.</summary>
    public SimulatedShadow? Shadow { get; set; }

    /// <summary>
    /// Whether the StoreCluster was deleted. Any remaining resources then have no owner, and a new cluster with the
    /// same name starts at revision 1.
    /// </summary>
    public bool IsDeleted { get; set; }

    public ulong Term { get; set; } = 1;
    public GroupMember? Leader { get; set; }
    public DateTimeOffset? ElectionAt { get; set; }

    public GroupMember? Find(ulong member) => Members.FirstOrDefault(other => other.Id == member);

    public IEnumerable<GroupMember> Voters => Members.Where(member => !member.Learner);

    public bool HasQuorum =>
        Voters.Count(member => member.Process is { } process && (process.CanReachPeers || Voters.Count() == 1))
        > Voters.Count() / 2;
}

/// <summary>
/// Simulates the member behavior that an operator can observe: startup from flags and disk, voting, election delays and
/// learner catch-up. Simulated clients write continuously. A safety violation is recorded if an acknowledged write is
/// missing from every member that could become the leader.
/// </summary>
sealed class SimulatedStore(TimeProvider time, Random? random)
{
    /// <summary>
    /// The addresses of processes that accept connections but never respond. This setting applies only when the
    /// simulation is served over real sockets.
    /// </summary>
    public HashSet<string> Unresponsive { get; } = new(StringComparer.Ordinal);

    /// <summary>The percentage of requests to members, and of their responses, that are dropped.</summary>
    public int DropPercent { get; set; }

    public bool ShouldDrop() => DropPercent > 0 && random!.Next(100) < DropPercent;

    const ulong WritesPerTick = 20;
    const ulong CatchUpPerTick = 2000;
    static readonly TimeSpan ElectionDuration = TimeSpan.FromSeconds(1.2);

    readonly List<StoreGroup> groups = [];
    readonly Dictionary<string, Disk> disks = new(StringComparer.Ordinal);
    readonly Dictionary<string, StoreProcess> processes = new(StringComparer.Ordinal);

    public IReadOnlyList<StoreGroup> Groups => groups;

    public SimulatedBackups Backups { get; } = new(time);

    public SimulatedEtcd Etcd { get; } = new();

    public SimulatedUpgrades Upgrades { get; } = new();

    /// <summary>The safety violations found so far. The list must stay empty.</summary>
    public List<string> Violations { get; } = [];

    /// <summary>The number of times that a member started with an image that cannot read its data.</summary>
    public int IncompatibleStarts { get; private set; }

    public IEnumerable<StoreProcess> Processes => processes.Values;

    public StoreProcess? At(string ip) => processes.GetValueOrDefault(ip);

    public Disk DiskOf(string claimUid) =>
        disks.TryGetValue(claimUid, out var disk) ? disk : disks[claimUid] = new Disk();

    /// <summary>Moves a volume from one PVC to another.</summary>
    public void MoveDisk(string from, string to)
    {
        if (disks.Remove(from, out var disk))
            disks[to] = disk;
    }

    /// <summary>Starts a store process.</summary>
    /// <returns>The running process, or its exit status.</returns>
    public (StoreProcess? Process, SimulatedExit? Exit) Start(
        string ip,
        string claimUid,
        string image,
        IReadOnlyDictionary<string, string> flags,
        MountedSecrets? certificates = null,
        IReadOnlyDictionary<string, string>? agent = null,
        IReadOnlyDictionary<string, string>? restore = null
    )
    {
        var disk = DiskOf(claimUid);
        var name = flags["name"];
        if (disk.Group is null && InitializeDisk(disk, flags, restore) is { } rejection)
            return (null, rejection);
        if (disk.Group!.FeatureLevel == 0)
            disk.Group.FeatureLevel = restore is null ? SimulatedUpgrades.NewestLevelOf(image) : Upgrades.BackupLevel;
        if (SimulatedUpgrades.Check(image, disk.Group.FeatureLevel) is { } incompatible)
        {
            IncompatibleStarts++;
            return (null, incompatible);
        }
        if (flags.ContainsKey("force-new-cluster"))
            ForceNewCluster(disk);
        if (disk.Group.Find(disk.MemberId) is not { } member)
            return (null, SimulatedExit.Removed);
        member.Name = name;
        member.NewestLevel = SimulatedUpgrades.NewestLevelOf(image);
        if (flags.ContainsKey("shadow-of"))
            disk.Group.Shadow ??= new SimulatedShadow(Etcd);
        var process = new StoreProcess(ip, name, disk.Group, disk.MemberId, disk)
        {
            Certificates = certificates,
            Flags = flags,
            Agent = agent,
            SetupPassword = flags.ContainsKey("require-auth") ? flags["auth-setup-password"] : null,
            CanReachPeers =
                flags.ContainsKey("peer-namespace")
                || disk.Group.Members.All(other =>
                    other.PeerUrl.Contains($".{Simulation.Namespace}.svc", StringComparison.Ordinal)
                ),
        };
        member.Process = process;
        processes[ip] = process;
        return (process, null);
    }

    /// <summary>
    /// Simulates --force-new-cluster, which removes all other members. Writes that were stored only on the removed
    /// members are lost. The user has already confirmed this data loss.
    /// </summary>
    static void ForceNewCluster(Disk disk)
    {
        var group = disk.Group!;
        if (group.Members.RemoveAll(other => other.Id != disk.MemberId) == 0)
            return;
        (group.Committed, group.Leader) = (disk.Applied, null);
        group.Term++;
    }

    public void Stop(StoreProcess process)
    {
        processes.Remove(process.Ip);
        if (process.Group.Find(process.MemberId) is { } member && member.Process == process)
            member.Process = null;
    }

    public bool Ready(StoreProcess process) =>
        process.Group.Leader is not null && process.Group.Find(process.MemberId) is not null;

    public void Tick()
    {
        foreach (var group in groups)
        {
            Elect(group);
            if (group.Leader is null)
                continue;
            if (group.Members.Any(member => member.Process is { ServesClients: true }))
                group.Committed += WritesPerTick;
            foreach (var member in group.Members.Where(member => member.Process is not null))
            {
                var disk = member.Process!.Disk;
                disk.Applied = member.Learner
                    ? Math.Min(group.Committed, disk.Applied + CatchUpPerTick)
                    : group.Committed;
                disk.Written = time.GetUtcNow();
            }
        }
    }

    public ulong NewMemberId(StoreGroup? group, string peerUrl, string token) =>
        Hash($"{token} {peerUrl} {group?.Committed}");

    /// <summary>Initializes an empty disk from the flags, by bootstrapping or joining a cluster.</summary>
    SimulatedExit? InitializeDisk(
        Disk disk,
        IReadOnlyDictionary<string, string> flags,
        IReadOnlyDictionary<string, string>? restore
    )
    {
        var (token, own) = (flags["initial-cluster-token"], flags["initial-advertise-peer-urls"]);
        var initial = flags["initial-cluster"].Split(',').Select(entry => entry.Split('=', 2)[1]).ToList();
        return flags["initial-cluster-state"] == "new"
            ? Bootstrap(disk, token, initial, restore)
            : Join(disk, token, own, initial);
    }

    SimulatedExit? Bootstrap(
        Disk disk,
        string token,
        List<string> initial,
        IReadOnlyDictionary<string, string>? restore
    )
    {
        if (groups.Any(group => group.Token == token))
            Violations.Add($"a second cluster was bootstrapped with the token {token}");
        var group = new StoreGroup(token, Hash(token), time)
        {
            RestoredFrom = restore?["location"],
            RevisionBump = RevisionBumpOf(restore),
        };
        if (
            restore is not null
            && groups.FirstOrDefault(other => !other.IsDeleted && other.Revision >= group.Revision) is { } ahead
        )
            Violations.Add($"revision {group.Revision} was already used by {ahead.Token}");
        group.Members.AddRange(
            initial.Select(url => new GroupMember { Id = NewMemberId(null, url, token), PeerUrl = url })
        );
        groups.Add(group);
        (disk.Group, disk.MemberId, disk.Applied) = (group, group.Members[0].Id, group.Committed);
        return null;
    }

    /// <summary>
    /// Returns the amount by which <c>store snapshot restore</c> increases the revision. The result exceeds every
    /// earlier revision that is known to the command.
    /// </summary>
    static ulong RevisionBumpOf(IReadOnlyDictionary<string, string>? restore) =>
        restore is null
            ? 0
            : 1_000_000_000
                + (
                    restore.TryGetValue("above-revision", out var above)
                        ? ulong.Parse(above, CultureInfo.InvariantCulture)
                        : 0
                );

    /// <summary>
    /// Joins a cluster. The current member list comes from any peer, because --initial-cluster may name members that
    /// have since been removed.
    /// </summary>
    SimulatedExit? Join(Disk disk, string token, string own, List<string> initial)
    {
        if (initial.All(url => url == own))
            return SimulatedExit.DataMissing;
        var group = groups.LastOrDefault(group => group.Token == token && group.Leader is not null);
        if (group is null)
            return new(1, "cannot fetch cluster info from peer urls: no member responded");
        if (group.Members.FirstOrDefault(member => member.PeerUrl == own) is not { } member)
            return new(1, "couldn't find local name in the initial cluster configuration");
        if (member.Started)
            Violations.Add($"{own} rejoined with its old ID and an empty log");
        (disk.Group, disk.MemberId, disk.Applied) = (group, member.Id, 0);
        return null;
    }

    void Elect(StoreGroup group)
    {
        if (
            group.Leader is { Process: not null, Learner: false }
            && group.Members.Contains(group.Leader)
            && group.HasQuorum
        )
        {
            group.ElectionAt = null;
            return;
        }

        group.Leader = null;
        if (!group.HasQuorum)
        {
            group.ElectionAt = null;
            return;
        }

        var now = time.GetUtcNow();
        group.ElectionAt ??= now + ElectionDuration;
        if (now < group.ElectionAt)
            return;
        ChooseLeader(group);
    }

    void ChooseLeader(StoreGroup group)
    {
        var running = group
            .Voters.Where(member => member.Process is not null)
            .OrderBy(member => member.PeerUrl, StringComparer.Ordinal)
            .ToList();
        var best = running.Max(member => member.Process!.Disk.Applied);
        if (best < group.Committed)
            Violations.Add(
                $"writes {best + 1} to {group.Committed} were acknowledged, but a majority that lacks them elected a"
                    + $" leader"
            );
        var candidates = running.Where(member => member.Process!.Disk.Applied == best).ToList();
        group.Leader = candidates[random?.Next(candidates.Count) ?? 0];
        group.Term++;
        group.ElectionAt = null;
        var floor = group.Leader.Process!.Flags.GetValueOrDefault("revision-floor", "0");
        if (ulong.Parse(floor, CultureInfo.InvariantCulture) is var lowest && (ulong)group.Revision <= lowest)
            group.RevisionBump = lowest;
    }

    static ulong Hash(string text)
    {
        var hash = 14695981039346656037UL;
        foreach (var part in Encoding.UTF8.GetBytes(text))
            hash = (hash ^ part) * 1099511628211UL;
        return hash;
    }

    public static Dictionary<string, string> Flags(IEnumerable<string> arguments) =>
        arguments
            .Select(argument => argument.TrimStart('-').Split('=', 2))
            .ToDictionary(pair => pair[0], pair => pair.ElementAtOrDefault(1) ?? "true", StringComparer.Ordinal);
}
