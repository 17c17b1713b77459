using Store.Protocol.History;
using Store.Protocol.Replicated;
using Store.State.Mvcc;

namespace Store.State.History;

/// <summary>Defines how a restore treats each key, whether the values come from the store or from a backup.</summary>
public static class KeyUndoRules
{
    /// <summary>Validates the revisions of a restore. Can return <c>Compacted</c> or <c>FutureRevision</c>.</summary>
    internal static StoreError Check(Revision newest, Revision compacted, Restore restore) =>
        restore.ToRevision < Math.Max(compacted.Value, 0) ? StoreError.Compacted
        : restore.ToRevision > newest.Value || restore.RevertedRevision > newest.Value ? StoreError.FutureRevision
        : StoreError.None;

    /// <summary>
    /// Returns the change to make to a key, or <c>null</c> if the key is skipped. Skipped keys are counted in
    /// <paramref name="totals"/> where applicable. If the key exists in both states, the caller must still compare the
    /// values.
    /// </summary>
    /// <param name="kubernetes">The Kubernetes object that the key stores, if any.</param>
    /// <param name="isLeased">Whether the key is attached to a lease in either state.</param>
    public static ChangeKind? Classify(
        Restore restore,
        RestoreTotals totals,
        KubernetesKey? kubernetes,
        bool existed,
        bool exists,
        bool isLeased
    )
    {
        if (exists && restore.OnlyDeleted)
            return null;
        if (kubernetes is { Resource.IsEphemeral: true })
        {
            totals.Ephemeral++;
            return null;
        }
        if (isLeased)
        {
            totals.Leased++;
            return null;
        }
        if (!exists)
            return ChangeKind.Created;
        if (existed)
            return ChangeKind.Changed;
        if (restore.DeleteNew)
            return ChangeKind.Deleted;
        totals.Kept++;
        return null;
    }

    public static void Count(RestoreTotals totals, ChangeKind kind)
    {
        switch (kind)
        {
            case ChangeKind.Created:
                totals.Recreated++;
                break;
            case ChangeKind.Changed:
                totals.Changed++;
                break;
            default:
                totals.Deleted++;
                break;
        }
    }
}
