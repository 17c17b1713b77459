namespace Testing;

/// <summary>The server implementation that a member runs. etcd and the store accept the same flags.</summary>
public enum Product
{
    Etcd,
    Store,
}
