namespace Store.State.Leases;

/// <summary>
/// Identifies a lease. Zero means no lease. Like etcdctl, <see cref="ToString"/> formats the ID in hexadecimal.
/// </summary>
public readonly record struct LeaseId(long Value) : IComparable<LeaseId>
{
    public static readonly LeaseId None;

    public bool IsNone => Value == 0;

    public int CompareTo(LeaseId other) => Value.CompareTo(other.Value);

    public override int GetHashCode() => SeededHash.Of(Value);

    public override string ToString() => Value.ToString("x");
}
