using System.Text.Json.Serialization;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Backup;

/// <summary>
/// One backup agent's report on the backups in the backup target. See /status in store/Store.Backup/README.md.
/// </summary>
public sealed record AgentReport
{
    public string? Location { get; init; }

    /// <summary>
    /// The cluster ID. It is empty until the agent has scanned the backup target, for which it needs its member. Until
    /// then, the backups are unknown.
    /// </summary>
    public string? ClusterId { get; init; }

    [JsonIgnore]
    public bool HasScanned => !string.IsNullOrEmpty(ClusterId) || RecoverableTo is not null;

    /// <summary>
    /// The directory of the cluster's backups in the backup target. Its name consists of the cluster ID and the
    /// incarnation.
    /// </summary>
    public string? Directory { get; init; }

    /// <summary>The backup set of the agent's member. Agents of version 0.1.0 do not report it.</summary>
    public string? BackupSet { get; init; }

    /// <summary>The backup sets of clones that have the cluster's incarnation and location.</summary>
    public IReadOnlyList<string>? Clones { get; init; }

    /// <summary>
    /// The value that distinguishes a cluster from its clone, or <c>null</c> if the members have none. The cluster ID
    /// is not sufficient, because Velero copies it along with the volumes into another namespace.
    /// </summary>
    [JsonIgnore]
    public string? BackupSetId =>
        IsId(BackupSet) ? BackupSet
        : Directory?.Split('-') is [_, var incarnation] && IsId(incarnation) ? incarnation
        : null;

    /// <summary>
    /// The fingerprint of the public encryption key, or <c>null</c> if backups use a symmetric key or are unencrypted.
    /// </summary>
    public string? PublicKey { get; init; }

    /// <summary>Whether this is the active agent, which takes the backups.</summary>
    public bool Active { get; init; }

    /// <summary>The start of the recovery window.</summary>
    public DateTimeOffset? RecoverableFrom { get; init; }

    /// <summary>
    /// The earlier recovery windows, oldest first. The list is limited to the most recent
    /// <see cref="RecoveryWindow.MaxCount"/> windows.
    /// </summary>
    public IReadOnlyList<RecoveryWindow>? Older { get; init; }

    /// <summary>The periods between the windows that are damaged or were never backed up, oldest first.</summary>
    public IReadOnlyList<AgentHole>? Holes { get; init; }

    /// <summary>The periods in which a timestamp may match more than one revision, because a clock was wrong.</summary>
    public IReadOnlyList<AgentAmbiguity>? Ambiguous { get; init; }

    /// <summary>
    /// The end of the recovery window, or <c>null</c> if nothing can be restored. Every write that was acknowledged
    /// before this time is in backups that were read back and verified.
    /// </summary>
    public DateTimeOffset? RecoverableTo { get; init; }
    public long RecoverableRevision { get; init; }
    public int FullBackups { get; init; }
    public AgentBackup? LastFull { get; init; }

    /// <summary>This agent's last failure since it started.</summary>
    public AgentFailure? LastFailure { get; init; }

    /// <summary>The last restore verification that this agent reports.</summary>
    public AgentVerification? LastVerification { get; init; }

    /// <summary>The holds in the cluster's backup set, or <c>null</c> if the agent has version 0.1.0.</summary>
    public IReadOnlyList<AgentHold>? Holds { get; init; }

    /// <summary>The report on the second location, if the agent has one.</summary>
    public AgentReport? Second { get; init; }

    /// <summary>Returns the backup that a hold keeps, or <c>null</c> if the agent does not report the hold.</summary>
    public AgentBackup? HeldBy(string? hold) => Holds?.FirstOrDefault(each => each.Name == hold)?.Backup;

    const int MaxTextLength = 1024;

    /// <summary>The failures that prevent an agent from reading the contents of the backup target.</summary>
    static readonly Reason[] AccessFailures =
    [
        BackupReasons.BackupTargetUnreachable,
        BackupReasons.BackupTargetDenied,
        BackupReasons.BackupMisconfigured,
        Reason.Unreachable,
    ];

    /// <summary>
    /// Whether this agent has checked that all parts of each backup exist. Only the active agent performs this check.
    /// The other agents read only the manifests.
    /// </summary>
    [JsonIgnore]
    public bool HasInspected =>
        Active
        && HasScanned
        && !(LastFailure is { } failure && AccessFailures.Contains(failure.Reason) && failure.At > RecoverableTo);

    /// <summary>
    /// Whether all timestamps in the report are in a plausible range. Adding a margin to an extreme timestamp would
    /// cause an overflow. That would abort every reconcile of the StoreCluster and leave its members unmanaged.
    /// </summary>
    [JsonIgnore]
    public bool HasPlausibleTimes =>
        new[] { RecoverableFrom, RecoverableTo, LastFull?.Time, LastFailure?.At, LastVerification?.At }.All(IsPlausible)
        && (Older ?? []).OfType<RecoveryWindow>().All(each => IsPlausible(each.From) && IsPlausible(each.Until))
        && (Holes ?? []).OfType<AgentHole>().All(each => IsPlausible(each.From) && IsPlausible(each.Until))
        && (Holds ?? []).All(each => IsPlausible(each?.Backup?.Time))
        && Second?.HasPlausibleTimes != false;

    /// <summary>
    /// Returns a copy of the report in which each string is truncated to one short line and each list is limited in
    /// length. These values are written to the status, and the agent may be compromised.
    /// </summary>
    public AgentReport Bounded() =>
        this with
        {
            Location = Sanitize(Location),
            ClusterId = Sanitize(ClusterId),
            Directory = Sanitize(Directory),
            PublicKey = IsId(PublicKey) ? PublicKey : null,
            BackupSet = IsId(BackupSet) ? BackupSet : null,
            Clones = Clones?.Where(IsId).Take(RecoveryWindow.MaxCount).ToList() is { Count: > 0 } clones
                ? clones
                : null,
            Holes = Holes?.OfType<AgentHole>().Take(RecoveryWindow.MaxCount).ToList() is { Count: > 0 } holes
                ? holes
                : null,
            Older = Older?.OfType<RecoveryWindow>().Take(RecoveryWindow.MaxCount).ToList(),
            Ambiguous = Ambiguous?.OfType<AgentAmbiguity>().Take(RecoveryWindow.MaxCount).ToList()
                is { Count: > 0 } periods
                ? periods
                : null,
            LastFull = LastFull is { } full && Sanitize(full.Id) is { } id ? full with { Id = id } : null,
            Holds = Holds
                ?.Where(hold => hold is { Name.Length: > 0, Backup.Id.Length: > 0 })
                .Select(hold => hold with { Backup = hold.Backup with { Id = Sanitize(hold.Backup.Id)! } })
                .ToList(),
            Second = Second is null ? null : (Second with { Second = null }).Bounded(),
            LastFailure = LastFailure is { } failure
                ? failure with
                {
                    Message = Sanitize(failure.Message) ?? "",
                }
                : null,
            LastVerification = LastVerification is { } verification
                ? verification with
                {
                    Problem = Sanitize(verification.Problem),
                }
                : null,
        };

    static bool IsId(string? text) => text is { Length: 16 } && text.All(char.IsAsciiHexDigitLower);

    static bool IsPlausible(DateTimeOffset? time) => time is null or { UtcDateTime.Year: >= 1970 and < 9000 };

    /// <summary>
    /// Sanitizes a string. An empty string is converted to <c>null</c>, because some API servers reject a status that
    /// contains an empty string.
    /// </summary>
    static string? Sanitize(string? text) =>
        string.IsNullOrEmpty(text)
            ? null
            : new string([.. text.Take(MaxTextLength).Select(letter => char.IsControl(letter) ? ' ' : letter)]);
}

static class AgentReports
{
    /// <summary>
    /// Returns the reports in a stable order, so that a different enumeration order does not cause a status update.
    /// </summary>
    public static IEnumerable<KeyValuePair<MemberName, AgentReport>> ByNumber(
        this IReadOnlyDictionary<MemberName, AgentReport> agents
    ) => agents.OrderBy(pair => pair.Key.Number);

    /// <summary>
    /// Returns the report that determines what can be restored, or <c>null</c> if that is unknown because too few
    /// agents have scanned the backup target. The active agent's report is used, unless most agents report an earlier
    /// recovery point. A difference of up to one minute is tolerated, because the active agent scans more often.
    /// </summary>
    /// <remarks>
    /// A single agent's claim that backups are healthy is not trusted, because of this scenario:
    /// 1. No agent can reach the bucket anymore, so no agent has inspected the backups.
    /// 2. A compromised agent claims that it is active and that everything can be restored.
    /// </remarks>
    public static AgentReport? TrustedReport(this IReadOnlyDictionary<MemberName, AgentReport> agents)
    {
        static DateTimeOffset Until(AgentReport agent) => agent.RecoverableTo ?? DateTimeOffset.MinValue;
        var all = agents.ByNumber().Select(pair => pair.Value).ToList();
        var scanned = all.FindAll(agent => agent.HasScanned);
        if (scanned.Count == 0 || 2 * scanned.Count < all.Count)
            return null;
        var median = scanned.OrderByDescending(Until).ElementAt(scanned.Count / 2);
        return
            scanned.Where(agent => agent.HasInspected).MinBy(Until) is { } inspected
            && Until(inspected) <= Until(median) + TimeSpan.FromMinutes(1)
            ? inspected
            : median;
    }

    /// <summary>
    /// Returns a report that matches what most agents report about the backups. Agents are expected to agree, because
    /// they all scan the same location. <see cref="TrustedReport"/> is used to break ties. Returns <c>null</c> if the
    /// backups are unknown.
    /// </summary>
    public static AgentReport? MajorityReport(this IReadOnlyDictionary<MemberName, AgentReport> agents)
    {
        if (agents.TrustedReport() is not { } trusted)
            return null;
        return agents
            .ByNumber()
            .Select(pair => pair.Value)
            .Where(agent => agent.HasScanned)
            .GroupBy(agent => (agent.Directory, agent.BackupSetId, agent.PublicKey, agent.FullBackups, agent.LastFull))
            .MaxBy(same => (same.Count(), same.Any(agent => ReferenceEquals(agent, trusted))))
            ?.First();
    }

    /// <summary>Returns the reports on the second location, of the agents that have one.</summary>
    public static Dictionary<MemberName, AgentReport> OfSecondLocation(
        this IReadOnlyDictionary<MemberName, AgentReport> agents
    ) => agents.Where(pair => pair.Value.Second is not null).ToDictionary(pair => pair.Key, pair => pair.Value.Second!);

    /// <summary>
    /// Returns a report on whose <paramref name="claim"/> the agents of most members agree, or <c>null</c> if there is
    /// no such majority. Agents that have not scanned the backup target do not count.
    /// </summary>
    public static AgentReport? AgreedOn<T>(
        this IReadOnlyDictionary<MemberName, AgentReport> agents,
        StoreCluster? cluster,
        Func<AgentReport, T> claim
    )
    {
        var members = Math.Max(agents.Count, cluster is null ? 0 : cluster.Status?.Voters ?? cluster.Spec.Replicas);
        return agents
            .ByNumber()
            .Select(pair => pair.Value)
            .Where(agent => agent.HasScanned)
            .GroupBy(claim)
            .FirstOrDefault(same => 2 * same.Count() > members)
            ?.First();
    }

    /// <summary>Returns the most recent failure of any agent.</summary>
    public static AgentFailure? LastFailure(this IReadOnlyDictionary<MemberName, AgentReport> agents) =>
        agents.ByNumber().Select(pair => pair.Value.LastFailure).OfType<AgentFailure>().MaxBy(failure => failure.At);
}

/// <summary>
/// A period in which every point in time can be restored. If the window consists of a single backup, its start and end
/// are equal.
/// </summary>
public sealed record RecoveryWindow(DateTimeOffset From, DateTimeOffset Until)
{
    public const int MaxCount = 100;

    /// <summary>
    /// The maximum interval by which a requested restore time may be later than the recovery point that is used.
    /// <c>store snapshot restore</c> allows one minute more, so that it never rejects an accepted time after the
    /// cluster has been stopped.
    /// </summary>
    public static readonly TimeSpan MaxDistance = TimeSpan.FromMinutes(4);
}

/// <summary>A period that cannot be restored, between two recovery points that can.</summary>
public sealed record AgentHole(DateTimeOffset From, DateTimeOffset Until, long FirstRevision, long LastRevision);

/// <summary>A period in which a timestamp may correspond to any revision in the given range.</summary>
public sealed record AgentAmbiguity(DateTimeOffset From, DateTimeOffset Until, long FirstRevision, long LastRevision);

public sealed record AgentBackup(string Id, long Revision, DateTimeOffset Time, long Bytes, long StoredBytes);

/// <summary>A full backup that is exempt from retention until the hold is released.</summary>
public sealed record AgentHold(string Name, AgentBackup Backup);

/// <summary>A failure that an agent reports.</summary>
/// <param name="Failure">The kind of failure, as named by the agent.</param>
public sealed record AgentFailure(DateTimeOffset At, string Failure, string Message)
{
    [JsonIgnore]
    public Reason Reason =>
        Failure switch
        {
            "Denied" => BackupReasons.BackupTargetDenied,
            "Full" => BackupReasons.BackupTargetFull,
            "Damaged" or "NotRecoverable" => BackupReasons.BackupDamaged,
            "Misconfigured" => BackupReasons.BackupMisconfigured,
            "Member" => Reason.Unreachable,
            "Fault" => BackupReasons.BackupAgentFailed,
            _ => BackupReasons.BackupTargetUnreachable,
        };
}

/// <summary>The result of a restore verification that an agent reports.</summary>
/// <param name="Problem">The failure message, or <c>null</c> if the verification succeeded.</param>
/// <param name="WithoutPrivateKey">
/// Whether the verification ran without the private key. Only the key's owner can confirm that it is still available.
/// </param>
public sealed record AgentVerification(
    DateTimeOffset At,
    TimeSpan Duration,
    long Revision,
    string? Problem,
    bool WithoutPrivateKey = false
)
{
    /// <summary>The ID of the latest full backup when the verification started.</summary>
    public string? FullBackup { get; init; }
}
