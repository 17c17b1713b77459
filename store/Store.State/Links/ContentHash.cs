using System.Buffers.Binary;
using Store.Protocol.Mvccpb;
using Store.Protocol.Replication;
using Store.State.Engine;
using Store.State.Keyspaces;
using Store.State.Mvcc;
using Store.State.Views;

namespace Store.State.Links;

/// <summary>
/// Hashes the current keys in a way that two copies can compare. Unlike HashKV, the result depends neither on
/// compaction nor on the order of the keys, and it can be limited to recently modified keys. A switchover therefore
/// compares everything while the source still serves, and only the last changes while it is fenced.
/// </summary>
public static class ContentHash
{
    const int PageKeys = 256,
        PageBytes = 1 << 20;

    /// <summary>Returns the term of one key. The hash is the sum of all terms, with overflow ignored.</summary>
    /// <param name="withModRevision">False for a tenant, whose keys get new revisions when it moves.</param>
    public static ulong Of(KeyValue pair, bool withModRevision) =>
        Of(
            new KeyValueFields
            {
                Key = pair.Key.Span,
                Value = pair.Value.Span,
                Create = pair.CreateRevision,
                Mod = withModRevision ? pair.ModRevision : 0,
                Version = pair.Version,
                Lease = pair.Lease,
            }
        );

    /// <summary>Hashes the keys at a revision that were modified after another.</summary>
    /// <param name="tenant">The tenant whose keys are hashed as its clients see them, or <c>null</c> for all.</param>
    /// <param name="onPage">Called between pages of rows. It may wait, or throw to cancel.</param>
    public static ContentDigest Of(PinnedView view, Tenant? tenant, long revision, long after, Action onPage)
    {
        var keys = tenant?.Keys ?? KeySpan.All;
        RowSelector select = (in entry) => entry.TryAt(revision, out var id) && id.Main.Value > after ? id : null;
        var visible = new OrderedRows(view.Reader.Root, keys, select) { ChangedAfter = after };
        var digest = new ContentDigest { Keys = IndexReader.Count(view.Reader.Root, keys.Range, revision) };
        foreach (var page in visible.Ids().Chunk(PageKeys))
        {
            var rows = view.ReadRows(page, PageBytes);
            for (var i = 0; i < page.Length; i++)
                digest.Hash += Of(Row.Fields((rows[i] ?? view.Reader.Rows.Load(page[i])!.Value).Span), tenant);
            onPage();
        }
        return digest;
    }

    static ulong Of(KeyValueFields stored, Tenant? tenant)
    {
        if (tenant is null)
            return Of(stored);
        stored.Key = stored.Key[(tenant.IsRoleTenant ? 0 : Keyspace.PrefixBytes)..];
        return Of(stored with { Mod = 0, Lease = tenant.Keyspace.Lease(stored.Lease) });
    }

    static ulong Of(in KeyValueFields fields)
    {
        Span<byte> numbers = stackalloc byte[4 * sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(numbers, fields.Create);
        BinaryPrimitives.WriteInt64LittleEndian(numbers[8..], fields.Mod);
        BinaryPrimitives.WriteInt64LittleEndian(numbers[16..], fields.Version);
        BinaryPrimitives.WriteInt64LittleEndian(numbers[24..], fields.Lease);
        return AppliedBatch.Fold(AppliedBatch.Fold(AppliedBatch.Fold(0, fields.Key), fields.Value), numbers);
    }
}
