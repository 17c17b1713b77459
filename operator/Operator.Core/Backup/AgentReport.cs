using System.Text.Json.Serialization;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Backup;

/// <summary>What one member's backup agent tells of the backups at the location: see /status in
/// store/Store.Agent/README.md.</summary>
public sealed record AgentReport
{
    public string? Location { get; init; }

    /// <summary>Empty until the agent has looked at the location: till then it knows of no backups.</summary>
    public string? ClusterId { get; init; }

    [JsonIgnore]
    public bool HasLooked => !string.IsNullOrEmpty(ClusterId);

    /// <summary>Of the cluster's backups, at the location: its id and its incarnation.</summary>
    public string? Folder { get; init; }

    /// <summary>What a cluster and its copy differ by: Velero brings volumes into another namespace, and the id with
    /// them. Null where members know none.</summary>
    [JsonIgnore]
    public string? Incarnation =>
        Folder?.Split('-') is [_, { Length: 16 } incarnation] && incarnation.All(char.IsAsciiHexDigitLower)
            ? incarnation
            : null;

    /// <summary>For whose private key it encrypts; null where one key does both, or there is none.</summary>
    public string? PublicKey { get; init; }

    /// <summary>Whether it is this agent's turn to take backups.</summary>
    public bool Turn { get; init; }

    /// <summary>Every moment since can be restored.</summary>
    public DateTimeOffset? RecoverableFrom { get; init; }

    /// <summary>Earlier recovery windows, oldest first; at most the newest <see cref="RecoveryWindow.Most"/>.</summary>
    public IReadOnlyList<RecoveryWindow>? Older { get; init; }

    /// <summary>Times that may not identify one revision, because a clock was wrong.</summary>
    public IReadOnlyList<AgentAmbiguity>? Ambiguous { get; init; }

    /// <summary>Everything that was acknowledged before can be restored, by backups that were read back and verified;
    /// null while nothing can.</summary>
    public DateTimeOffset? RecoverableTo { get; init; }
    public long RecoverableRevision { get; init; }
    public int Fulls { get; init; }
    public AgentBackup? LastFull { get; init; }

    /// <summary>Its own, since it started.</summary>
    public AgentFailure? LastFailure { get; init; }

    /// <inheritdoc cref="LastFailure"/>
    public AgentDrill? LastDrill { get; init; }

    const int TextMost = 1024;

    /// <summary>Of the failures those that keep an agent from seeing what there is.</summary>
    static readonly Reason[] Blinding =
    [
        BackupReasons.BackupTargetUnreachable,
        BackupReasons.BackupTargetDenied,
        BackupReasons.BackupMisconfigured,
        Reason.Unreachable,
    ];

    /// <summary>Who has the turn looks whether all parts of each backup are there. Others only see their
    /// manifests.</summary>
    [JsonIgnore]
    public bool HasInspected =>
        Turn && !(LastFailure is { } failure && Blinding.Contains(failure.Reason) && failure.At > RecoverableTo);

    /// <summary>Times are compared with a margin, and beyond the calendar's ends there is none: each pass over the
    /// StoreCluster would end there, and nobody would look after its members.</summary>
    [JsonIgnore]
    public bool HasPossibleTimes =>
        new[] { RecoverableFrom, RecoverableTo, LastFull?.Time, LastFailure?.At, LastDrill?.At }.All(IsPossible)
        && (Older ?? []).OfType<RecoveryWindow>().All(each => IsPossible(each.From) && IsPossible(each.Until));

    /// <summary>With texts that are short and of one line, as they go into a status: somebody may have taken over the
    /// agent.</summary>
    public AgentReport Bounded() =>
        this with
        {
            Location = Text(Location),
            ClusterId = Text(ClusterId),
            Folder = Text(Folder),
            PublicKey = PublicKey is { Length: 16 } key && key.All(char.IsAsciiHexDigitLower) ? key : null,
            Older = Older?.OfType<RecoveryWindow>().Take(RecoveryWindow.Most).ToList(),
            Ambiguous = Ambiguous?.OfType<AgentAmbiguity>().Take(RecoveryWindow.Most).ToList() is { Count: > 0 } periods
                ? periods
                : null,
            LastFull = LastFull is { } full && Text(full.Id) is { } id ? full with { Id = id } : null,
            LastFailure = LastFailure is { } failure ? failure with { Message = Text(failure.Message) ?? "" } : null,
            LastDrill = LastDrill is { } drill ? drill with { Problem = Text(drill.Problem) } : null,
        };

    static bool IsPossible(DateTimeOffset? time) => time is null or { UtcDateTime.Year: >= 1970 and < 9000 };

    /// <summary>Null for an empty one, too: some API servers refuse a whole status for an empty text in it.</summary>
    static string? Text(string? said) =>
        string.IsNullOrEmpty(said)
            ? null
            : new string([.. said.Take(TextMost).Select(letter => char.IsControl(letter) ? ' ' : letter)]);
}

static class AgentReports
{
    /// <summary>In an order that stays, so that nothing is written for another one.</summary>
    public static IEnumerable<KeyValuePair<MemberName, AgentReport>> ByNumber(
        this IReadOnlyDictionary<MemberName, AgentReport> agents
    ) => agents.OrderBy(pair => pair.Key.Number);

    /// <summary>Who is believed about what can be restored: the agent that has the turn, unless most others see less.
    /// It looks more often than they, so it may be a minute ahead. Null when nobody answers.</summary>
    /// <remarks>
    /// One agent alone is not believed that all is well:
    ///   1. no agent reaches the bucket any more, so that none has inspected it;
    ///   2. somebody has taken one of them over, and it says that it has the turn and can restore everything.
    /// </remarks>
    public static AgentReport? Authority(this IReadOnlyDictionary<MemberName, AgentReport> agents)
    {
        static DateTimeOffset Until(AgentReport agent) => agent.RecoverableTo ?? DateTimeOffset.MinValue;
        var all = agents.ByNumber().Select(pair => pair.Value).ToList();
        // One that has just started knows nothing yet.
        var looked = all.Where(agent => agent.HasLooked || agent.RecoverableTo is not null).ToList();
        var asked = 2 * looked.Count < all.Count ? all : looked;
        var most = asked.OrderByDescending(Until).ElementAtOrDefault(asked.Count / 2);
        return
            all.Where(agent => agent.HasInspected).MinBy(Until) is { } inspected
            && (most is null || Until(inspected) <= Until(most) + TimeSpan.FromMinutes(1))
            ? inspected
            : most;
    }

    /// <summary>Who tells of the backups what most tell: all look at the same location. Where no more say one thing
    /// than another, <see cref="Authority"/> counts. Null when nobody answers.</summary>
    public static AgentReport? Witness(this IReadOnlyDictionary<MemberName, AgentReport> agents)
    {
        var authority = agents.Authority();
        return agents
            .ByNumber()
            .Select(pair => pair.Value)
            .GroupBy(agent => (agent.Folder, agent.PublicKey, agent.Fulls, agent.LastFull))
            .MaxBy(same => (same.Count(), same.Any(agent => ReferenceEquals(agent, authority))))
            ?.First();
    }

    /// <summary>The last attempt that failed, whoever made it.</summary>
    public static AgentFailure? LastFailure(this IReadOnlyDictionary<MemberName, AgentReport> agents) =>
        agents.ByNumber().Select(pair => pair.Value.LastFailure).OfType<AgentFailure>().MaxBy(failure => failure.At);
}

/// <summary>A period in which every point in time can be restored. Both ends are equal for a single backup.</summary>
public sealed record RecoveryWindow(DateTimeOffset From, DateTimeOffset Until)
{
    public const int Most = 100;

    /// <summary>So long after a moment its state is still taken. `store snapshot restore` allows a minute more: what is
    /// let through here must not be refused there, when the cluster has stopped.</summary>
    public static readonly TimeSpan NearMost = TimeSpan.FromMinutes(4);
}

/// <summary>A time in this period may stand for any revision from the first to the last.</summary>
public sealed record AgentAmbiguity(DateTimeOffset From, DateTimeOffset Until, long FirstRevision, long LastRevision);

public sealed record AgentBackup(string Id, long Revision, DateTimeOffset Time, long Bytes, long StoredBytes);

/// <param name="Failure">The kind of failure, as the agent reports it.</param>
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

/// <param name="Problem">Null when it succeeded.</param>
/// <param name="WithoutPrivateKey">Only its owner can tell whether the private key is still there.</param>
public sealed record AgentDrill(
    DateTimeOffset At,
    TimeSpan Took,
    long Revision,
    string? Problem,
    bool WithoutPrivateKey = false
);
