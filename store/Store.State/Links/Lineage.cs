using Store.Protocol.Replication;
using Store.State.Keyspaces;
using Store.State.Membership;
using Store.State.Views;

namespace Store.State.Links;

/// <summary>How the epochs of another cluster relate to this cluster's.</summary>
public enum LineageRelation
{
    /// <summary>The clusters have no history in common.</summary>
    Unrelated,
    Same,

    /// <summary>The other cluster has all of this cluster's epochs, and later ones.</summary>
    Newer,
    Older,

    /// <summary>Each cluster has an epoch that the other lacks, because both were promoted independently.</summary>
    Conflicting,
}

/// <summary>Compares lists of epochs, which play the same role as timelines in PostgreSQL.</summary>
public static class Lineage
{
    /// <summary>Returns a cluster's epochs. The list is empty until the first leader assigns an incarnation.</summary>
    public static IReadOnlyList<Epoch> Of(StateView view) => Of(view.Replication, view.Cluster);

    internal static IReadOnlyList<Epoch> Of(ReplicationView replication, ClusterView cluster) =>
        replication.Record.Epochs.Count > 0 || replication.IsCopying ? replication.Record.Epochs
        : cluster.Incarnation != 0 ? [new Epoch { Id = cluster.Incarnation }]
        : [];

    public static LineageRelation Compare(IReadOnlyList<Epoch> own, IReadOnlyList<Epoch> other) =>
        CommonCount(own, other) switch
        {
            0 => LineageRelation.Unrelated,
            var common when common == own.Count => common == other.Count ? LineageRelation.Same : LineageRelation.Newer,
            var common => common == other.Count ? LineageRelation.Older : LineageRelation.Conflicting,
        };

    /// <summary>
    /// Returns the last revision that belongs to both histories, or <see cref="long.MaxValue"/> for the same epochs.
    /// </summary>
    public static long Fork(IReadOnlyList<Epoch> own, IReadOnlyList<Epoch> other)
    {
        var common = CommonCount(own, other);
        return own.Skip(common)
            .Concat(other.Skip(common))
            .Select(epoch => epoch.StartRevision)
            .DefaultIfEmpty(long.MaxValue)
            .Min();
    }

    /// <summary>Returns the last revision that the promoted cluster has, if this cluster has later ones.</summary>
    public static long? DivergedAfter(StateView view) =>
        view.Replication switch
        {
            { IsCopying: true } => null,
            { IsSuperseded: true, Record.Fence: var fence }
                when Fork(Of(view), fence.SupersededBy) is var fork && fork < view.Revision.Value => fork,
            { Cluster.Progress.Problem: { Reason: ProblemReason.Diverged, CommonRevision: > 0 } problem } =>
                problem.CommonRevision,
            _ => null,
        };

    public static SourceIdentity IdentityOf(SourceInfo source) =>
        new()
        {
            Origin = source.Epochs[0].Id,
            Epoch = source.Epochs[^1].Id,
            Tenant = source.Tenant?.Tenants.FirstOrDefault()?.Id ?? 0,
        };

    static int CommonCount(IReadOnlyList<Epoch> own, IReadOnlyList<Epoch> other) =>
        own.Zip(other).TakeWhile(pair => pair.First.Id == pair.Second.Id).Count();
}
