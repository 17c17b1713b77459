using Google.Protobuf;
using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.State.EtcdFormat;
using Store.State.Mvcc;

namespace Store.State.Links;

/// <summary>Divides a batch into steps that each fit into a log entry and apply quickly.</summary>
public static class BatchSplitter
{
    /// <summary>The limits of a tenant's step, which other tenants' writes wait behind.</summary>
    const int MaxTenantChanges = 200,
        MaxTenantBytes = 128 << 10;

    /// <summary>
    /// Returns the steps of a standby, in order. Its revisions are never divided, because its clients must see each at
    /// once. A revision that exceeds a slice gets a step of its own, which the state machine applies in slices.
    /// </summary>
    /// <param name="maxBytes">The maximum size of a step's batch. A larger batch is sent in fragments.</param>
    /// <param name="sliceKeys">The number of changes per slice, or zero for no slices.</param>
    /// <exception cref="BackendFormatException">The changes are malformed.</exception>
    public static IEnumerable<LinkStep> SplitForStandby(ChangeBatch batch, int maxBytes, uint sliceKeys)
    {
        long maxChanges = sliceKeys == 0 ? int.MaxValue : sliceKeys;
        if (batch.Changes.Length <= Math.Min(maxBytes / 2, maxChanges * ChangeCodec.HeaderBytes))
            return Fragments(batch, maxBytes);
        var parts = Join(Revisions(ChangeCodec.Read(batch.Changes)), maxBytes / 2, maxChanges).ToList();
        // What follows the changes, such as the compaction points, must wait until the slices have finished.
        if (parts is [.., var last] && last.Changes > maxChanges)
            parts.Add(default);
        return Steps(batch, parts, maxBytes);
    }

    /// <summary>
    /// Returns the steps of a standby for a batch that is a part of a revision. Each step with changes is a smaller
    /// part, which becomes one slice.
    /// </summary>
    /// <param name="keys">The span of the revision's earlier parts, which is extended by this part.</param>
    /// <exception cref="BackendFormatException">The changes are malformed.</exception>
    public static IEnumerable<LinkStep> SplitPart(ChangeBatch batch, int maxBytes, uint sliceKeys, ref KeySpan? keys)
    {
        if (DecodedBatch.TryRead(batch) is not { Changes.Count: > 0 } decoded)
            throw new BackendFormatException("a part of a revision is malformed");
        var span = batch.Part.IsFirst || keys is null ? decoded.Keys() : KeySpan.Enclosing(keys.Value, decoded.Keys());
        keys = span;
        var parts = Join(decoded.Changes.Select(Part.Of), maxBytes / 2, sliceKeys == 0 ? int.MaxValue : sliceKeys)
            .ToList();
        var marks = parts.ConvertAll(_ => new RevisionPart());
        marks[0].IsFirst = batch.Part.IsFirst;
        if (batch.Part.IsLast)
            (marks[^1].IsLast, marks[^1].Key, marks[^1].RangeEnd) = (true, span.From, span.RangeEnd);
        // What follows the changes must wait until the slices have finished.
        return Steps(batch, [.. parts, default], maxBytes, marks);
    }

    /// <summary>Returns the steps of a tenant that is moving, in order. Each becomes one revision.</summary>
    /// <param name="maxBytes">The maximum size of a step's batch. A larger batch is sent in fragments.</param>
    /// <exception cref="BackendFormatException">The changes are malformed.</exception>
    public static IEnumerable<LinkStep> SplitForTenant(ChangeBatch batch, int maxBytes)
    {
        var changes = ChangeCodec.Read(batch.Changes).Select(Part.Of);
        return Steps(batch, [.. Join(changes, Math.Min(maxBytes, MaxTenantBytes), MaxTenantChanges)], maxBytes);
    }

    static IEnumerable<Part> Revisions(List<ReplicatedChange> changes)
    {
        var revision = default(Part);
        for (var i = 0; i < changes.Count; i++)
        {
            revision = revision.Plus(Part.Of(changes[i]));
            if (i + 1 < changes.Count && changes[i + 1].Id.Main == changes[i].Id.Main)
                continue;
            yield return revision;
            revision = default;
        }
    }

    /// <summary>
    /// Joins consecutive parts as far as the limits allow. Returns at least one part. A part that exceeds a limit stays
    /// alone.
    /// </summary>
    static IEnumerable<Part> Join(IEnumerable<Part> parts, int maxBytes, long maxChanges)
    {
        var joined = default(Part);
        foreach (var part in parts)
        {
            var both = joined.Plus(part);
            if (joined.Changes > 0 && (both.Bytes > maxBytes || both.Changes > maxChanges))
            {
                yield return joined;
                both = part;
            }
            joined = both;
        }
        yield return joined;
    }

    /// <summary>The first step carries the users and leases that the changes need, and the last one the rest.</summary>
    static IEnumerable<LinkStep> Steps(
        ChangeBatch batch,
        List<Part> parts,
        int maxBytes,
        List<RevisionPart>? marks = null
    )
    {
        var start = 0;
        for (var i = 0; i < parts.Count; i++)
        {
            var step = i == parts.Count - 1 ? new ChangeBatch(batch) { Auth = null } : new ChangeBatch();
            step.Changes = UnsafeByteOperations.UnsafeWrap(batch.Changes.Memory.Slice(start, parts[i].Bytes));
            step.Part = marks?.ElementAtOrDefault(i);
            start += parts[i].Bytes;
            if (i == 0)
            {
                step.Auth = batch.Auth;
                step.Leases.Add(parts.Count > 1 ? batch.Leases : []);
            }
            foreach (var fragment in Fragments(step, maxBytes))
                yield return fragment;
        }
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

    /// <summary>The size of a run of consecutive changes.</summary>
    readonly record struct Part(int Bytes, int Changes)
    {
        public static Part Of(ReplicatedChange change) =>
            new(ChangeCodec.HeaderBytes + change.KeyValue.Length, Changes: 1);

        public Part Plus(Part next) => new(Bytes + next.Bytes, Changes + next.Changes);
    }
}
