using Store.Protocol.History;
using Store.Protocol.Replicated;

namespace Store.State;

/// <summary>What a restore does, wherever the values come from.</summary>
public static class RestoreRules
{
    /// <summary>Compacted, FutureRevision.</summary>
    internal static StoreError Check(Revision newest, Revision compacted, Restore restore) =>
        restore.ToRevision < Math.Max(compacted.Value, 0) ? StoreError.Compacted
        : restore.ToRevision > newest.Value || restore.UndoneRevision > newest.Value ? StoreError.FutureRevision
        : StoreError.None;

    /// <summary>Null for a key that stays as it is, which is counted. One that is there and was there has yet to be
    /// compared.</summary>
    /// <param name="isLeased">Now or then.</param>
    public static ChangeKind? Classify(
        Restore restore,
        RestoreTotals totals,
        ReadOnlySpan<byte> key,
        bool existed,
        bool exists,
        bool isLeased
    )
    {
        if (exists && restore.OnlyDeleted)
            return null;
        if (KubernetesKeys.IsEphemeral(key))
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
