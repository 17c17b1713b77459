using Store.State.Keyspaces;
using Store.State.Mvcc;
using Store.State.Quotas;
using Store.State.Views;

namespace Store.State.History;

/// <summary>Checks that a restore fits before it is proposed, so that a dry run predicts its result.</summary>
public static class KeyUndoCapacity
{
    /// <summary>Can return <c>StateMemoryFull</c>, <c>NoSpace</c> or <c>TenantMemoryLimit</c>.</summary>
    /// <param name="plan">A plan that has been advanced to its end.</param>
    public static StoreError Check(StateView view, KeyUndoPlan plan, Tenant? tenant)
    {
        var limit = view.Limits.StateBytes;
        // Every key is still in the index, so each change adds only a revision.
        var growth = (plan.Totals.Recreated + plan.Totals.Changed + plan.Totals.Deleted) * ResidentCost.OlderRevision;
        var available = limit + StatePressure.ToleranceFor(view, limit, tenant?.Id ?? 0, limit);
        if (StatePressure.IsFull(view) || view.ResidentBytes + growth > available)
            return StoreError.StateMemoryFull;
        if (plan.Cost == 0)
            return StoreError.None;
        if (
            view.Cluster.IsDiskFull
            || (view.Limits.QuotaBytes is > 0 and var quota && view.LiveBytes + plan.Cost > quota)
        )
            return StoreError.NoSpace;
        // A tenant's updates may use its overdraft, which only the state machine knows.
        if (tenant is null || plan.Totals.Recreated == 0)
            return StoreError.None;
        var used = view.UsageOf(tenant.Id);
        return used.Bytes + plan.Cost > view.DataAllowanceOf(tenant) ? StoreError.NoSpace
            : used.ResidentBytes + plan.ResidentBytes > view.MemoryAllowanceOf(tenant) ? StoreError.TenantMemoryLimit
            : StoreError.None;
    }
}
