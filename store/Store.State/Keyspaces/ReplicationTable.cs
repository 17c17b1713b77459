using Google.Protobuf;
using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.State.Engine;

namespace Store.State.Keyspaces;

/// <summary>
/// Stores the applied replication state. A link's position has its own row, because it changes with every step.
/// </summary>
sealed class ReplicationTable(AppliedBatch batch)
{
    readonly Dictionary<uint, List<ByteString>> fragments = [];

    public ReplicationView View { get; private set; } = ReplicationView.Empty;

    public void Restore(IKeyValueEngine engine)
    {
        var links = View.Links;
        foreach (var (key, value) in engine.Scan(Table.Meta, MetaKeys.Links, MetaKeys.EndOf(MetaKeys.Links)))
        {
            var tenant = (uint)MetaKeys.ReadNumber(key);
            var position = LinkPosition.Parser.ParseFrom(engine.Get(Table.Meta, MetaKeys.LinkPosition(tenant)) ?? []);
            links = links.Add(
                tenant,
                new(tenant, Link.Parser.ParseFrom(value), position.Sequence, position.Progress ?? new())
            );
        }
        foreach (var (key, value) in engine.Scan(Table.Meta, MetaKeys.Fragments, MetaKeys.EndOf(MetaKeys.Fragments)))
            FragmentsOf((uint)MetaKeys.ReadNumber(key)).Add(UnsafeByteOperations.UnsafeWrap(value));
        View = new(ReplicationRecord.Parser.ParseFrom(engine.Get(Table.Meta, MetaKeys.Replication) ?? []), links);
    }

    public void Change(Action<ReplicationRecord> change)
    {
        var record = View.Record.Clone();
        change(record);
        batch.Put(Table.Meta, MetaKeys.Replication, record.ToByteArray());
        View = new(record, View.Links);
    }

    public void Save(LinkState link)
    {
        if (!ReferenceEquals(link.Link, View.Links.GetValueOrDefault(link.Tenant)?.Link))
            batch.Put(Table.Meta, MetaKeys.Link(link.Tenant), link.Link.ToByteArray());
        var position = new LinkPosition { Sequence = link.Sequence, Progress = link.Progress };
        batch.Put(Table.Meta, MetaKeys.LinkPosition(link.Tenant), position.ToByteArray());
        View = new(View.Record, View.Links.SetItem(link.Tenant, link));
    }

    /// <summary>Saves a link, and invalidates the steps that were planned with its previous state.</summary>
    public void Interrupt(LinkState link) => Save(link with { Sequence = link.Sequence + 1 });

    /// <summary>Replaces a site's slot, or removes it if the new one has no revision.</summary>
    public void SetSlot(Slot slot)
    {
        RemoveSlots(each => each.Site == slot.Site);
        if (slot.HasRevision)
            Change(record => record.Slots.Add(slot));
    }

    public void RemoveSlots(Func<Slot, bool> isRemoved)
    {
        foreach (var slot in View.Record.Slots.Where(isRemoved))
            Change(record => record.Slots.Remove(slot));
    }

    public void RemoveStagedBatches()
    {
        if (View.Cluster is { Link.Copy.IsStaged: true })
            batch.Writes.DeleteRange(Table.Meta, MetaKeys.StagedBatches, MetaKeys.EndOf(MetaKeys.StagedBatches));
    }

    /// <summary>Stores a part of a standby's large revision. The first part replaces an unfinished revision.</summary>
    public void AddRevisionPart(ChangeBatch part, int firstSub)
    {
        if (part.Part.IsFirst)
            RemoveRevisionParts();
        batch.Put(Table.Meta, MetaKeys.RevisionPart(firstSub), part.ToByteArray());
    }

    public void RemoveRevisionParts() =>
        batch.Writes.DeleteRange(Table.Meta, MetaKeys.RevisionParts, MetaKeys.EndOf(MetaKeys.RevisionParts));

    public void Remove(uint tenant)
    {
        if (tenant == 0)
            RemoveRevisionParts();
        RemoveFragments(tenant);
        batch.Delete(Table.Meta, MetaKeys.Link(tenant));
        batch.Delete(Table.Meta, MetaKeys.LinkPosition(tenant));
        View = new(View.Record, View.Links.Remove(tenant));
    }

    /// <summary>Records skipped revisions, and forgets the gaps that are below every history floor.</summary>
    public void AddGap(long after, long last, long lowestFloor) =>
        Change(record =>
        {
            while (record.Gaps.Count > 0 && record.Gaps[0].Last <= lowestFloor)
                record.Gaps.RemoveAt(0);
            record.Gaps.Add(new RevisionGap { After = after, Last = last });
        });

    /// <summary>
    /// Stores a fragment, unless it is out of order. The first fragment replaces an unfinished batch.
    /// </summary>
    public bool TryAddFragment(uint tenant, BatchFragment fragment)
    {
        if (fragment.Index == 0)
            RemoveFragments(tenant);
        var stored = FragmentsOf(tenant);
        if (fragment.Index != stored.Count)
            return false;
        batch.Put(Table.Meta, MetaKeys.Fragment(tenant, stored.Count), fragment.Data.Memory);
        stored.Add(fragment.Data);
        return true;
    }

    /// <summary>Returns the concatenation of a link's fragments.</summary>
    public byte[] JoinFragments(uint tenant)
    {
        var stored = fragments.GetValueOrDefault(tenant, []);
        var joined = new byte[stored.Sum(fragment => fragment.Length)];
        var length = 0;
        foreach (var fragment in stored)
        {
            fragment.CopyTo(joined, length);
            length += fragment.Length;
        }
        return joined;
    }

    public void RemoveFragments(uint tenant)
    {
        if (!fragments.Remove(tenant, out var stored))
            return;
        for (var i = 0; i < stored.Count; i++)
            batch.Delete(Table.Meta, MetaKeys.Fragment(tenant, i));
    }

    List<ByteString> FragmentsOf(uint tenant) =>
        fragments.TryGetValue(tenant, out var stored) ? stored : fragments[tenant] = [];
}
