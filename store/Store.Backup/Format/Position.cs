namespace Store.Backup.Format;

/// <summary>
/// The place of a state in its history. The applied index orders the states of one revision, because leases, users,
/// roles and tenants change without a new revision.
/// </summary>
public readonly record struct Position(long Revision, ulong AppliedIndex) : IComparable<Position>
{
    public int CompareTo(Position other) => (Revision, AppliedIndex).CompareTo((other.Revision, other.AppliedIndex));

    public static bool operator <(Position left, Position right) => left.CompareTo(right) < 0;

    public static bool operator <=(Position left, Position right) => left.CompareTo(right) <= 0;

    public static bool operator >(Position left, Position right) => left.CompareTo(right) > 0;

    public static bool operator >=(Position left, Position right) => left.CompareTo(right) >= 0;
}
