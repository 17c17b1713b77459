using Store.Protocol.Replication;
using Store.State.Mvcc;

namespace Store.State.Links;

/// <summary>Compares lists of epochs, which play the same role as timelines in PostgreSQL.</summary>
public static class Lineage
{
    public static bool AreRelated(IReadOnlyList<Epoch> own, IReadOnlyList<Epoch> other) => CommonCount(own, other) > 0;

    /// <summary>
    /// Returns the last revision that belongs to both histories, or <see cref="long.MaxValue"/> for the same epochs.
    /// Unrelated histories share only the revision of an empty cluster.
    /// </summary>
    public static long CommonRevision(IReadOnlyList<Epoch> own, IReadOnlyList<Epoch> other)
    {
        var common = CommonCount(own, other);
        if (common == 0)
            return Revision.Initial.Value;
        return own.Skip(common)
            .Concat(other.Skip(common))
            .Select(epoch => epoch.StartRevision)
            .DefaultIfEmpty(long.MaxValue)
            .Min();
    }

    /// <summary>Returns why data at a revision is not part of the primary's history, or <c>null</c> if it is.</summary>
    public static Problem? FindDivergence(IReadOnlyList<Epoch> own, long revision, IReadOnlyList<Epoch> primary)
    {
        var common = CommonRevision(own, primary);
        if (common >= revision)
            return null;
        var site = primary[^1].Site;
        var problem = AreRelated(own, primary)
            ? Problems.Of(
                ProblemReason.Diverged,
                $"the last primary, site {site}, lacks this cluster's history after revision {common}; save it with"
                    + " 'store standby lost-writes' before you discard it with 'store standby rejoin'"
            )
            : Problems.Of(
                ProblemReason.OtherIdentity,
                $"this cluster's data is unrelated to that of the other sites; save a snapshot of each, and"
                    + " then either rejoin or promote this cluster"
            );
        problem.CommonRevision = common;
        return problem;
    }

    public static SourceIdentity IdentityOf(SourceInfo source) =>
        new()
        {
            Origin = source.Epochs[0].Id,
            Epoch = source.Epochs[^1].Id,
            Tenant = source.Tenant?.Tenants.FirstOrDefault()?.Id ?? 0,
            Protocol = LinkProtocol.Negotiate(source),
        };

    static int CommonCount(IReadOnlyList<Epoch> own, IReadOnlyList<Epoch> other) =>
        own.Zip(other).TakeWhile(pair => pair.First.Id == pair.Second.Id).Count();
}
