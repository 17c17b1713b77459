using Store.Raft;
using Store.State.Commands;
using Store.State.Quotas;
using Store.State.Views;

namespace Store.State.Replicas;

/// <summary>
/// Admits the writes without which clients cannot get out of a full state, because many of them must write before they
/// delete or compact. See <see cref="ReserveClaim"/>.
/// </summary>
/// <remarks>
/// The reserve counts what it has admitted, and memory that is freed repays it. A threshold on the state's size would
/// not work: deletions add history, and a lowered budget can leave the state far above any threshold.
/// <para>Each tenant has its own account, so it cannot use up the reserve of others. The leader keeps separate accounts
/// for the proposals of each follower, so it agrees with what that follower has admitted.</para>
/// </remarks>
sealed class MemoryReserve(LocalState state)
{
    /// <summary>
    /// The part of the state limit for the keys outside tenants. All tenants together get half as much.
    /// </summary>
    const int ReserveDivisor = 16;

    readonly Dictionary<(NodeId Proposer, uint Tenant), Account> accounts = [];

    /// <summary>Returns whether a command that exceeds the state limit is admitted nevertheless.</summary>
    public bool TryAdmit(NodeId proposer, ReadOnlyMemory<byte> data)
    {
        var view = state.View;
        if (LoggedCommand.TryRead(data) is not { } command)
            return false;
        if (command.Replication?.Step is { Tenant: 0 })
            return CanFollowSource(view);
        if (state.Machine.ClaimOf(command) is not { } claim)
            return false;
        var tenant = view.Auth.TenantOf(command.Username)?.Id ?? 0;
        var reserve = view.Limits.StateBytes / ReserveDivisor / (tenant == 0 ? 1 : 2 * view.Auth.Tenants.All.Length);
        var account = accounts.GetValueOrDefault((proposer, tenant)) ?? new Account(MemoryOf(view, tenant));
        account.Repay(MemoryOf(view, tenant));
        if (account.Used + claim.Bytes > reserve / 4 * claim.Quarters)
            return false;
        account.Used += claim.Bytes;
        accounts[(proposer, tenant)] = account;
        return true;
    }

    public void Tick()
    {
        foreach (var (key, account) in accounts)
        {
            account.Repay(MemoryOf(state.View, key.Tenant));
            if (account.Used == 0)
                accounts.Remove(key);
        }
    }

    /// <summary>
    /// A standby gets the compaction that frees its memory only after the changes that precede it. It must therefore go
    /// as far as a full source of the same size, whose deletions and reserve add up to three quarters of the limit.
    /// </summary>
    static bool CanFollowSource(StateView view) =>
        view.ResidentBytes - view.HistoryBytes < view.Limits.StateBytes
        && view.ResidentBytes < view.Limits.StateBytes / 4 * 7;

    static long MemoryOf(StateView view, uint tenant) =>
        tenant == 0 ? view.NominalBytes : StatePressure.MemoryOf(view, tenant);

    sealed class Account(long memory)
    {
        long lastMemory = memory;

        public long Used { get; set; }

        public void Repay(long currentMemory)
        {
            Used -= Math.Clamp(lastMemory - currentMemory, 0, Used);
            lastMemory = currentMemory;
        }
    }
}
