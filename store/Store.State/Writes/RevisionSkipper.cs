using Store.State.Auth;
using Store.State.Keyspaces;
using Store.State.Mvcc;

namespace Store.State.Writes;

/// <summary>Raises the cluster's revision without a write, and records the gap.</summary>
sealed class RevisionSkipper(MvccStore store, AuthTable auth, ReplicationTable replication)
{
    /// <summary>
    /// How far the revision is raised above a source's. The source keeps writing during a move, and without a margin
    /// every batch would leave another gap.
    /// </summary>
    const long Margin = 100_000_000;

    public void SkipTo(long revision)
    {
        if (revision <= store.Revision)
            return;
        replication.AddGap(store.Revision, revision, store.Floors.Lowest);
        store.SkipTo(revision);
    }

    /// <inheritdoc cref="TenantDirectory.CheckSourceRevision"/>
    public StoreError CheckSource(long sourceRevision) =>
        auth.View.Tenants.CheckSourceRevision(sourceRevision, store.Revision);

    /// <summary>
    /// Ensures that a fenced tenant's keys and compaction point get revisions that none of its clients has seen at the
    /// source. A watch starts one revision after the last that it has seen, and must find that revision compacted.
    /// </summary>
    /// <param name="sourceRevision">A revision that has passed <see cref="CheckSource"/>.</param>
    public void RaiseAbove(long sourceRevision, Tenant tenant)
    {
        if (store.Revision > sourceRevision + 1 || sourceRevision <= Revision.Initial.Value)
            return;
        // Above the limit, there is no margin, so that repeated imports advance the revision no faster than writes do.
        SkipTo(sourceRevision + (sourceRevision <= auth.View.Tenants.MaxSourceRevision ? Margin : 2));
        // A snapshot in etcd's format records a revision without changes only as its compacted revision.
        store.RaisePoints(auth.View.Tenants.MapOf(tenant.Id, store.Revision));
    }
}
