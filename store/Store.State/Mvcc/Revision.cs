namespace Store.State.Mvcc;

/// <summary>
/// The store's logical clock, which each write transaction increments. A new store is at revision 1, so the first write
/// has revision 2.
/// </summary>
public readonly record struct Revision(long Value) : IComparable<Revision>
{
    /// <summary>The highest revision that can be read. See <see cref="RevisionLimits"/>.</summary>
    internal const long MaxValue = long.MaxValue / 2;

    public static readonly Revision None;
    public static readonly Revision Initial = new(1);

    public Revision Next => new(Value + 1);

    public static Revision Min(Revision a, Revision b) => a < b ? a : b;

    public static Revision Max(Revision a, Revision b) => a > b ? a : b;

    public int CompareTo(Revision other) => Value.CompareTo(other.Value);

    public static bool operator <(Revision a, Revision b) => a.Value < b.Value;

    public static bool operator >(Revision a, Revision b) => a.Value > b.Value;

    public static bool operator <=(Revision a, Revision b) => a.Value <= b.Value;

    public static bool operator >=(Revision a, Revision b) => a.Value >= b.Value;

    public override string ToString() => Value.ToString();
}

/// <summary>
/// Identifies one change within a revision and serves as the row key of the event log. For example, a transaction with
/// three puts creates (7,0), (7,1) and (7,2).
/// </summary>
public readonly record struct RowId(Revision Main, int Sub) : IComparable<RowId>
{
    public static readonly RowId None;

    public bool IsNone => Main.Value == 0;

    /// <summary>Returns the ID of the first change of a revision.</summary>
    public static RowId FirstOf(long revision) => new(new Revision(revision), Sub: 0);

    public int CompareTo(RowId other) => Main == other.Main ? Sub.CompareTo(other.Sub) : Main.CompareTo(other.Main);
}
