using Google.Protobuf;
using Store.Protocol.Replication;
using Store.State.EtcdFormat;
using Store.State.Mvcc;

namespace Store.State.Links;

/// <summary>A valid batch of a source, with its changes in revision order.</summary>
sealed record DecodedBatch(ChangeBatch Batch, List<ReplicatedChange> Changes)
{
    /// <summary>Returns <c>null</c> if the batch is malformed.</summary>
    public static DecodedBatch? TryRead(byte[] encoded)
    {
        try
        {
            return TryRead(ChangeBatch.Parser.ParseFrom(encoded));
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    /// <summary>Returns <c>null</c> if the batch is malformed.</summary>
    public static DecodedBatch? TryRead(ChangeBatch batch)
    {
        try
        {
            return batch.Revision is >= 0 and <= Revision.MaxValue && LeaseReplicator.AreValid(batch)
                ? new(batch, ChangeCodec.Read(batch.Changes))
                : null;
        }
        catch (BackendFormatException)
        {
            return null;
        }
    }

    /// <summary>
    /// Returns whether the batch is one whole revision that exceeds a slice, without anything that must follow its
    /// changes. <see cref="BatchSplitter"/> sends every large revision in this form.
    /// </summary>
    /// <param name="sliceKeys">The number of changes per slice, or zero for no slices.</param>
    public bool IsOneRevisionAbove(uint sliceKeys) =>
        sliceKeys > 0 && Changes.Count > sliceKeys && Changes[^1].Id.Sub == Changes.Count - 1 && IsWithinOneRevision;

    /// <summary>Whether the batch has changes of exactly one revision, and nothing that must follow them.</summary>
    public bool IsWithinOneRevision =>
        Changes.Count > 0
        && Changes[^1].Id.Main == Changes[0].Id.Main
        && Batch is { Revision: 0, HasAllLeases: false, CompactionPoints.Count: 0, HistoryFloors.Count: 0 };

    /// <summary>Returns the smallest span that contains all changed keys. The batch must have a change.</summary>
    public KeySpan Keys()
    {
        var first = Changes[0].Fields.Key;
        var last = first;
        foreach (var change in Changes)
        {
            var key = change.Fields.Key;
            if (key.SequenceCompareTo(first) < 0)
                first = key;
            if (key.SequenceCompareTo(last) > 0)
                last = key;
        }
        return new(ByteString.CopyFrom(first), ByteString.CopyFrom([.. last, 0]));
    }
}
