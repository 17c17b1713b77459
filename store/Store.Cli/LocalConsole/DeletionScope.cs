using Google.Protobuf;
using Store.Cli.Suggestions;
using Store.Client;
using Store.Protocol.LocalConsole;

namespace Store.Cli.LocalConsole;

/// <summary>Determines which keys a group has deleted, by the rule of the suggested command.</summary>
static class DeletionScope
{
    /// <exception cref="FormatException">The request has no group of plain keys.</exception>
    public static DeletedKeys Select(KeyDeletion deletion)
    {
        if (
            deletion.Group is not { Kubernetes: false } group
            || UndoSelection.Undoing(group, SearchedBy(deletion)) is not { } selection
        )
            throw new FormatException("the group is not a deletion of keys");
        var keys = selection.Keys;
        var deleted = new DeletedKeys
        {
            Key = keys.Key,
            RangeEnd = keys.RangeEnd,
            AtRevision = group.RestoreRevision,
            UntilRevision = selection.Until ?? 0,
            Shallow = selection.Shallow,
            PrefixLength = keys.Bytes.Length,
        };
        if (keys.IsSingleKey)
            return deleted;
        // The directory can be wider than the range that was searched, which may be all that the user can read.
        if (IsBefore(deleted.Key, deletion.Key))
            deleted.Key = deletion.Key;
        if (IsBounded(deletion.RangeEnd) && (!IsBounded(keys.RangeEnd) || IsBefore(deletion.RangeEnd, keys.RangeEnd)))
            deleted.RangeEnd = deletion.RangeEnd;
        return deleted;
    }

    /// <summary>
    /// A member forms groups relative to the directory in which the range begins. The range of a permission need not
    /// end in that directory.
    /// </summary>
    static KeySelection SearchedBy(KeyDeletion deletion)
    {
        if (deletion.RangeEnd.IsEmpty)
            return KeySelection.Of(deletion.Key);
        var directory = deletion.Key.Span[..(deletion.Key.Span.LastIndexOf((byte)'/') + 1)];
        var isInside = deletion.Group.Prefix.Span.StartsWith(directory);
        return KeySelection.OfPrefix(isInside ? ByteString.CopyFrom(directory) : ByteString.Empty);
    }

    static bool IsBounded(ByteString rangeEnd) => rangeEnd.Span is not [0];

    static bool IsBefore(ByteString one, ByteString other) => one.Span.SequenceCompareTo(other.Span) < 0;
}
