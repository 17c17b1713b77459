using Store.Protocol.Replication;
using Store.State.Views;

namespace Store.State.Links;

/// <summary>Compares lists of epochs, which play the same role as timelines in PostgreSQL.</summary>
public static class Lineage
{
    public static bool AreRelated(IReadOnlyList<Epoch> own, IReadOnlyList<Epoch> other) => CommonCount(own, other) > 0;

    /// <summary>Returns the last position of a cluster's data that also belongs to another history.</summary>
    public static HistoryPosition Shared(IReadOnlyList<Epoch> own, HistoryPosition position, IReadOnlyList<Epoch> other)
    {
        var common = CommonCount(own, other);
        if (common == 0)
            return HistoryPosition.Empty;
        return own.Skip(common)
            .Concat(other.Skip(common))
            .Aggregate(position, (shared, epoch) => shared.Min(HistoryPosition.StartOf(epoch)));
    }

    /// <summary>Returns the last position of a cluster's data that also belongs to another site's history.</summary>
    public static HistoryPosition Shared(StateView view, SourceInfo site) =>
        Shared(view.Replication.Epochs, HistoryPosition.Of(view), site.Epochs);

    /// <summary>Returns why a cluster's data is not part of the primary's history, or <c>null</c> if it is.</summary>
    public static Problem? FindDivergence(
        IReadOnlyList<Epoch> own,
        HistoryPosition position,
        IReadOnlyList<Epoch> primary
    )
    {
        var shared = Shared(own, position, primary);
        if (shared.Includes(position))
            return null;
        var lost =
            shared.Revision < position.Revision
                ? $"history after revision {shared.Revision}; save it with 'store standby lost-writes', and repeat"
                    + " the writes that you need at that site"
                : "last changes to users, roles or tenants; repeat them at that site";
        var site = primary[^1].Site;
        var problem = AreRelated(own, primary)
            ? Problems.Of(
                ProblemReason.Diverged,
                $"the last primary, site {site}, lacks this cluster's {lost} before you replace this cluster's data"
                    + " with 'store standby rejoin'"
            )
            : Problems.Of(
                ProblemReason.OtherIdentity,
                "this cluster's data is unrelated to that of the other sites; save a snapshot of each, and"
                    + " then promote this cluster to keep its data, or let it rejoin to discard its data"
            );
        problem.CommonRevision = shared.Revision;
        problem.HasAuthChanges = shared.AuthVersion < position.AuthVersion;
        return problem;
    }

    public static SourceIdentity IdentityOf(SourceInfo source) =>
        new()
        {
            Origin = source.Epochs[0].Id,
            Epoch = source.Epochs[^1].Id,
            Tenant = source.Tenant?.Tenants.FirstOrDefault()?.Id ?? 0,
            FeatureLevel = source.FeatureLevel,
            Incarnation = source.Incarnation,
        };

    static int CommonCount(IReadOnlyList<Epoch> own, IReadOnlyList<Epoch> other) =>
        own.Zip(other).TakeWhile(pair => pair.First.Id == pair.Second.Id).Count();
}
