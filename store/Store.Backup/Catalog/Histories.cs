using System.Security.Cryptography;
using System.Text;
using Store.Backup.Format;

namespace Store.Backup.Catalog;

/// <summary>
/// The histories in one cluster's directory, and how they are related. A history normally follows another one, after a
/// gap, damage or a rejoin. Two histories are clones if both continued from the same data, also on a reverted disk.
/// </summary>
/// <example>
/// A copy of the cluster was started at revision 14. Each side has recorded a <see cref="Fork"/> for the other.
/// <code>
///   A   full 2 ... 14 ... 123      fork: B, nothing shared
///   B              full 16 ... 30  fork: A, shared up to 14
/// </code>
/// </example>
sealed class Histories
{
    /// <summary>A backup this much older than a forced recovery's first one was taken before that recovery.</summary>
    static readonly TimeSpan LateUpload = TimeSpan.FromSeconds(5);

    readonly ILookup<string, Manifest> backups;
    readonly Dictionary<string, IReadOnlyList<Fork>> forks;

    public Histories(IEnumerable<Manifest> all)
    {
        backups = all.ToLookup(backup => backup.History);
        forks = backups.ToDictionary(
            history => history.Key,
            history => Combine(history.SelectMany(backup => backup.Forks ?? []))
        );
        NewestFirst =
        [
            .. backups
                .Where(history => history.Any(backup => backup.IsFull))
                .OrderByDescending(history => history.Max(backup => (backup.Sequence, backup.Time)))
                .Select(history => history.Key),
        ];
    }

    /// <summary>
    /// Also finds a copy that was started with --force-new-cluster, while the original's agent has yet to record it.
    /// That agent appends to its log without listing, so its log has grown past the end that the copy found.
    /// </summary>
    public static Histories WithUnrecordedClone(IEnumerable<Manifest> all)
    {
        var found = new Histories(all);
        if (
            found.NewestFirst is [var copy, var original, ..]
            && (found.ForkOf(copy, original) ?? found.ForkOf(original, copy)) is null
            && found[copy].FirstOrDefault(backup => backup.Id == copy) is { } first
            && RecoveryPlan.Newest([.. found[original]])?.Chain[^1] is { IsInLog: true } end
            && end.Recovery != first.Recovery
            && end.To > first.Previous
            && (end.To > first.To || end.Time > first.Time - LateUpload)
        )
            found.forks[original] = [.. found.forks[original], new(copy, Shared: default, IsClone: true)];
        return found;
    }

    /// <summary>The histories that have a full backup.</summary>
    public IReadOnlyList<string> NewestFirst { get; }

    public IEnumerable<Manifest> this[string history] => backups[history];

    /// <summary>
    /// Returns the value with which a restore selects a history. It has the format of an incarnation.
    /// </summary>
    public static string SetIdOf(string history) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(history)).AsSpan(0, sizeof(ulong)));

    public Manifest EndOf(string history) => backups[history].MaxBy(backup => (backup.Position, backup.Time))!;

    public long FirstSequenceOf(string history) => backups[history].Min(backup => backup.Sequence);

    /// <summary>Returns the forks that a history has published.</summary>
    public IReadOnlyList<Fork> ForksOf(string? history) => history is null ? [] : forks.GetValueOrDefault(history, []);

    public Fork? ForkOf(string? history, string? other) =>
        ForksOf(history).FirstOrDefault(fork => fork.History == other);

    public bool AreClones(string? one, string? other) =>
        ForkOf(one, other) is { IsClone: true } || ForkOf(other, one) is { IsClone: true };

    /// <summary>Returns one fork for each history that still exists.</summary>
    public IReadOnlyList<Fork> Combine(IEnumerable<Fork> recorded) =>
        [
            .. recorded
                .Where(fork => backups.Contains(fork.History))
                .GroupBy(fork => fork.History)
                .Select(same => new Fork(same.Key, same.Min(fork => fork.Shared), same.Any(fork => fork.IsClone))),
        ];

    /// <summary>
    /// Returns whether a backup belongs to the past of a history. That includes writes that the cluster has discarded,
    /// but not those of a clone.
    /// </summary>
    public bool IsInPastOf(string history, Manifest backup) =>
        !AreClones(history, backup.History) || backup.Position <= ForkOf(history, backup.History)?.Shared;

    /// <summary>Returns the latest history of each clone, or nothing if the cluster has no clone.</summary>
    public IReadOnlyList<string> Clones()
    {
        List<string> latest = [];
        foreach (var history in NewestFirst)
            if (
                NewestFirst.Any(other => AreClones(history, other))
                && latest.TrueForAll(other => AreClones(history, other))
            )
                latest.Add(history);
        return latest.Count > 2 ? latest.FindAll(history => !IsMixed(history)) : latest;
    }

    /// <summary>
    /// Returns the incremental backups that continue the same revision differently. Two agents have then written at the
    /// same time, and their members may be clones.
    /// </summary>
    public IEnumerable<Manifest> Siblings(string history) =>
        backups[history]
            .Where(backup => backup is { IsFull: false, Level: 0 } && backup.To > backup.From)
            .GroupBy(backup => backup.From)
            .Where(same => same.DistinctBy(backup => (backup.To, backup.RevisionChecksum)).Skip(1).Any())
            .SelectMany(same => same);

    /// <summary>Returns whether two clones extended a history at the same time, and have both left it.</summary>
    bool IsMixed(string history) => ForksOf(history).All(fork => !fork.IsClone) && Siblings(history).Any();
}
