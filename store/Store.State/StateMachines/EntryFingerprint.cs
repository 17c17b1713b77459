using System.Globalization;
using Store.Raft.Log;
using Store.State.Engine;

namespace Store.State.StateMachines;

/// <summary>
/// Identifies a log entry as <c>INDEX:CHECKSUM</c>. The index alone would also match an unrelated entry after a
/// restore.
/// </summary>
public readonly record struct EntryFingerprint(ulong Index, ulong Checksum)
{
    public static EntryFingerprint Of(Entry entry) =>
        new(entry.Index.Value, AppliedBatch.Fold(entry.Term.Value, entry.Data.Span));

    /// <summary>Returns <c>null</c> if the text does not have the form that <see cref="ToString"/> returns.</summary>
    public static EntryFingerprint? TryParse(string text) =>
        text.Split(':') is [var first, { Length: 16 } second]
        && ulong.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var index)
        && ulong.TryParse(second, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var checksum)
            ? new EntryFingerprint(index, checksum)
            : null;

    /// <summary>A membership change never matches, because the Raft core must see it.</summary>
    internal bool Matches(Entry entry) =>
        entry.Index.Value == Index && entry.Kind == EntryKind.Normal && Of(entry) == this;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Index}:{Checksum:x16}");
}
