namespace Store.Raft;

/// <summary>
/// Identifies a cluster member. Zero is reserved and means "no member". IDs are formatted in hexadecimal, as in etcd.
/// </summary>
public readonly record struct NodeId(ulong Value) : IComparable<NodeId>
{
    public static readonly NodeId None;

    public bool IsNone => Value == 0;

    public int CompareTo(NodeId other) => Value.CompareTo(other.Value);

    public override string ToString() => Value.ToString("x");
}
