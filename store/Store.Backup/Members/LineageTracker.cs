using System.Collections.Concurrent;
using Store.Backup.Catalog;
using Store.Backup.Format;

namespace Store.Backup.Members;

/// <summary>
/// Keeps the <see cref="Lineage"/> of the agent's member up to date, and queries the member only about backups that it
/// has not compared yet. Only the backup loop refreshes it.
/// </summary>
sealed class LineageTracker(IMember member)
{
    /// <summary>The results by backup ID. They are valid for <see cref="scope"/>.</summary>
    readonly ConcurrentDictionary<string, Relation> relations = [];

    /// <summary>
    /// The IDs of the backups that the previous refresh has seen, and of those that this agent has written since. The
    /// value is whether a backup has yet to appear in a listing.
    /// </summary>
    readonly ConcurrentDictionary<string, bool> seen = [];
    string scope = "";
    volatile Result result = new("", Lineage.Unknown, new HashSet<string>());

    sealed record Result(string Directory, Lineage Lineage, IReadOnlySet<string> ForeignIds);

    public Lineage In(string directory) =>
        result is var last && last.Directory == directory ? last.Lineage : Lineage.Unknown;

    /// <summary>Returns whether a listed backup belongs to a history that is not the member's.</summary>
    public bool IsForeign(string? id) => id is not null && result.ForeignIds.Contains(id);

    /// <summary>Records a backup that the agent has taken from its member.</summary>
    public void Record(Manifest backup)
    {
        relations[backup.Id] = Relation.Continued;
        seen[backup.Id] = true;
    }

    /// <summary>Records a backup that ends with the same state as one that has been compared.</summary>
    public void RecordMerge(Manifest merged, Manifest last)
    {
        if (relations.TryGetValue(last.Id, out var relation) && relation == Relation.Continued)
            Record(merged);
    }

    /// <summary>Compares all histories again, because the member could not continue its own.</summary>
    public void Invalidate() => relations.Clear();

    /// <param name="draft">The full backup in progress, which may start a history.</param>
    public async Task RefreshAsync(
        MemberStatus status,
        CatalogContent content,
        Manifest? draft,
        CancellationToken cancellationToken
    )
    {
        List<Manifest> all = draft is null ? [.. content.All] : [.. content.All, draft];
        var histories = new Histories(all);
        // If another agent has started a history, the member's data may have been replaced.
        var current = string.Join(
            ' ',
            [status.DirectoryPath, status.Recovery, .. histories.NewestFirst.Order(StringComparer.Ordinal)]
        );
        if (current != scope)
            Invalidate();
        scope = current;
        var previous = In(status.DirectoryPath);
        var lineage = await new LineageSearch(histories, previous, CompareAsync).RunAsync();
        if (previous.History is not null && !lineage.SelectsLike(previous with { Checked = lineage.Checked }))
        {
            // The member may have removed the history of a backup that it continued when they were compared. That
            // backup would then pass for the current one, and its successor for a clone.
            foreach (var continued in relations.Where(each => each.Value == Relation.Continued))
                relations.TryRemove(continued);
            lineage = await new LineageSearch(histories, previous, CompareAsync).RunAsync();
        }

        var listed = all.Select(backup => backup.Id).ToHashSet();
        foreach (var removed in seen.Where(each => !each.Value && !listed.Contains(each.Key)))
        {
            seen.TryRemove(removed);
            relations.TryRemove(removed.Key, out _);
        }
        foreach (var id in listed)
            seen[id] = false;
        listed.ExceptWith(lineage.Past(content).All.Select(backup => backup.Id));
        result = new(
            status.DirectoryPath,
            lineage with
            {
                Recovery = status.Recovery,
                Ancestry = status.Ancestry,
            },
            listed
        );

        async Task<Relation> CompareAsync(Manifest backup)
        {
            if (relations.TryGetValue(backup.Id, out var known))
                return known;
            var relation = await QueryAsync(backup, cancellationToken);
            // Another process has just backed up a member with the same ID, but with other data.
            var isTwin =
                previous.Checked is not null
                && !seen.ContainsKey(backup.Id)
                && backup.Level == 0
                && backup.MemberId == BackupName.FormatId(status.MemberId);
            return relations[backup.Id] = relation == Relation.Different && isTwin ? Relation.Cloned : relation;
        }
    }

    /// <summary>Compares any backup with the member, and does not record the result.</summary>
    public async Task<Relation> QueryAsync(Manifest backup, CancellationToken cancellationToken)
    {
        var head = await member.HeaderAsync(backup.To, withHash: false, cancellationToken);
        // The request above was linearizable, so this status is current even on a lagging member.
        var status = await member.StatusAsync(cancellationToken);
        if (status.DirectoryPath != backup.DirectoryPath)
            throw new BackupException(BackupFailure.Member, "the member belongs to another cluster than before");
        // The member may have reached the revision between the two requests.
        if (head is null && backup.To <= status.Revision)
            head = await member.HeaderAsync(backup.To, withHash: false, cancellationToken);
        return BackupComparison.Compare(backup, head, status);
    }
}
