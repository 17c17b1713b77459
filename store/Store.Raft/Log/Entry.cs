using Store.Raft.Membership;

namespace Store.Raft.Log;

/// <summary>The type of payload in a log entry.</summary>
public enum EntryKind : byte
{
    /// <summary>
    /// A state machine command. An entry with empty data is the no-op that a leader appends at the start of its term
    /// (Raft §8).
    /// </summary>
    Normal = 0,

    /// <summary>An encoded <see cref="ConfigChange"/>.</summary>
    ConfigChange = 1,
}

/// <summary>
/// An entry in the replicated log (Raft §5.3). Its data must not be modified after the entry is created.
/// </summary>
public sealed record Entry(Term Term, LogIndex Index, EntryKind Kind, ReadOnlyMemory<byte> Data)
{
    /// <summary>
    /// The size that counts toward message and queue limits: the length of the data plus a fixed overhead.
    /// </summary>
    public int SizeBytes => Data.Length + 24;

    internal bool ChangesMembership => Kind == EntryKind.ConfigChange && ConfigChange.Decode(Data).ChangesMembership;
}
