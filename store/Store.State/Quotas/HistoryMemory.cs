using System.Collections.Immutable;
using Store.State.Keyspaces;
using Store.State.Mvcc;

namespace Store.State.Quotas;

/// <summary>
/// Tracks the index memory of each tenant's old revisions and deleted keys. It depends on this member's compaction
/// progress, so it is not stored, and it must not decide the outcome of a logged command.
/// </summary>
sealed class HistoryMemory
{
    readonly ImmutableDictionary<uint, long>.Builder bytes = ImmutableDictionary.CreateBuilder<uint, long>();
    TenantDirectory measured = TenantDirectory.Empty;

    public void Add(ReadOnlySpan<byte> key, long addedBytes)
    {
        if (addedBytes != 0 && measured.OwnerOf(key) is { } tenant)
            bytes[tenant.Id] += addedBytes;
    }

    /// <summary>Returns the bytes by tenant ID. Tenants that are new since the last call are measured first.</summary>
    public ImmutableDictionary<uint, long> Snapshot(TenantDirectory tenants, IndexRoot index)
    {
        if (ReferenceEquals(tenants, measured))
            return bytes.ToImmutable();
        bytes.RemoveRange(measured.All.Select(tenant => tenant.Id).Where(id => tenants.Find(id) is null));
        foreach (var tenant in tenants.All.Where(tenant => measured.Find(tenant.Id)?.Keys != tenant.Keys))
        {
            var history = default(HistorySum);
            IndexReader.Walk(index, tenant.Keys.Range, long.MinValue, descending: false, ref history);
            bytes[tenant.Id] = history.Bytes;
        }
        measured = tenants;
        return bytes.ToImmutable();
    }

    struct HistorySum : IEntryVisitor
    {
        public long Bytes { get; private set; }

        public bool Visit(in KeyEntry entry)
        {
            Bytes += ResidentCost.ForHistory(entry);
            return true;
        }
    }
}
