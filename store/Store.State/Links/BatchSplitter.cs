using Google.Protobuf;
using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.State.Mvcc;

namespace Store.State.Links;

/// <summary>Divides a batch into steps that each fit into a log entry and apply quickly.</summary>
public static class BatchSplitter
{
    /// <summary>The limits of a tenant's step, which other tenants' writes wait behind.</summary>
    const int MaxTenantChanges = 200,
        MaxTenantBytes = 128 << 10;

    /// <summary>
    /// Returns the steps in order. A standby's revisions are never divided, because its clients must see each at once.
    /// A part that is still too large is sent in fragments.
    /// </summary>
    /// <param name="maxBytes">The maximum size of a step's batch or fragment.</param>
    /// <exception cref="BackendFormatException">The changes are malformed.</exception>
    public static IEnumerable<LinkStep> Split(ChangeBatch batch, bool isTenant, int maxBytes)
    {
        var parts = Divide(batch.Changes, isTenant, isTenant ? Math.Min(maxBytes, MaxTenantBytes) : maxBytes / 2);
        for (var i = 0; i < parts.Count; i++)
        {
            var part = i == parts.Count - 1 ? new(batch) { Auth = null } : new ChangeBatch();
            part.Changes = parts[i];
            if (i == 0)
            {
                part.Auth = batch.Auth;
                part.Leases.Add(parts.Count > 1 ? batch.Leases : []);
            }
            foreach (var step in Fragments(part, maxBytes))
                yield return step;
        }
    }

    /// <summary>Returns at least one part.</summary>
    static List<ByteString> Divide(ByteString changes, bool isTenant, int maxBytes)
    {
        if (!isTenant && changes.Length <= maxBytes)
            return [changes];
        List<ByteString> parts = [];
        var (start, end, count) = (0, 0, 0);
        var previous = Revision.None;
        foreach (var change in ChangeCodec.Read(changes))
        {
            var size = ChangeCodec.HeaderBytes + change.KeyValue.Length;
            var isFull = end - start + size > maxBytes || (isTenant && count == MaxTenantChanges);
            if (isFull && count > 0 && (isTenant || change.Id.Main != previous))
            {
                parts.Add(UnsafeByteOperations.UnsafeWrap(changes.Memory[start..end]));
                (start, count) = (end, 0);
            }
            (end, count, previous) = (end + size, count + 1, change.Id.Main);
        }
        parts.Add(UnsafeByteOperations.UnsafeWrap(changes.Memory[start..end]));
        return parts;
    }

    static IEnumerable<LinkStep> Fragments(ChangeBatch batch, int maxBytes)
    {
        if (batch.CalculateSize() <= maxBytes)
            return [new() { Batch = batch }];
        var encoded = batch.ToByteArray();
        var count = (encoded.Length + maxBytes - 1) / maxBytes;
        return Enumerable
            .Range(0, count)
            .Select(index => new LinkStep
            {
                Fragment = new()
                {
                    Index = (uint)index,
                    Data = UnsafeByteOperations.UnsafeWrap(
                        encoded.AsMemory(index * maxBytes, Math.Min(maxBytes, encoded.Length - index * maxBytes))
                    ),
                    IsLast = index == count - 1,
                },
            });
    }
}
