using Store.Backup.Format;

namespace Store.Backup.Catalog;

/// <summary>What an agent has found out about the backups in its member's directory.</summary>
/// <param name="End">The last backup that the member continues, or <c>null</c> if it needs a new history.</param>
/// <param name="Forks">The histories that have writes that the member lacks.</param>
public sealed record Lineage(Manifest? End, IReadOnlyList<Fork> Forks)
{
    /// <summary>The lineage before the member could be queried.</summary>
    public static readonly Lineage Unknown = new(End: null, Forks: []);

    public string? History => End?.History;

    /// <summary>The histories that were compared with the member, or <c>null</c> for <see cref="Unknown"/>.</summary>
    public IReadOnlyList<string>? Checked { get; init; }

    /// <summary>See <see cref="Manifest.Recovery"/>.</summary>
    public string? Recovery { get; init; }

    /// <summary>See <see cref="Manifest.Ancestry"/>.</summary>
    public Ancestry? Ancestry { get; init; }

    /// <summary>
    /// Whether there is a clone that no manifest records yet. Until one does, a restore takes the clone for the
    /// cluster's successor.
    /// </summary>
    public bool HasUnrecordedClone { get; init; }

    /// <summary>Returns the backups that led to the member's data.</summary>
    public CatalogContent Past(CatalogContent content) => Select(content, withDiscarded: false);

    /// <summary>Like <see cref="Past"/>, but also with writes that the cluster has discarded.</summary>
    public CatalogContent WithoutClones(CatalogContent content) => Select(content, withDiscarded: true);

    /// <summary>Returns the backups of the member's current history.</summary>
    public CatalogContent Current(CatalogContent content) => content.Where(backup => backup.History == History);

    /// <summary>Returns whether another lineage selects the same backups from any content.</summary>
    public bool SelectsLike(Lineage other) =>
        History == other.History
        && Forks.SequenceEqual(other.Forks)
        && (Checked is null ? other.Checked is null : other.Checked?.SequenceEqual(Checked) is true);

    CatalogContent Select(CatalogContent content, bool withDiscarded)
    {
        var histories = new Histories(content.All);
        if (Checked is null)
            return histories.Clones() is [] ? content : content.Where(_ => false);
        var notChecked = histories.NewestFirst.Except(Checked).ToHashSet();
        return content.Where(backup =>
        {
            var fork = Forks.FirstOrDefault(fork => fork.History == backup.History);
            var isClone = fork is { IsClone: true } || histories.AreClones(History, backup.History);
            return backup.Position <= fork?.Shared
                || (!isClone && !notChecked.Contains(backup.History) && (fork is null || withDiscarded));
        });
    }
}
