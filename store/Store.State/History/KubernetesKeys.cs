namespace Store.State;

/// <summary>
/// Identifies the keys under which Kubernetes stores its objects. Writing these keys directly bypasses the API server,
/// including admission control, quotas and conversion. A key may start with a tenant's prefix.
/// </summary>
public static class KubernetesKeys
{
    /// <summary>
    /// The prefixes of objects that describe transient runtime state. For example, an old pod refers to a node and an
    /// IP address that may have been reassigned. Kubernetes recreates these objects from their owners.
    /// </summary>
    static readonly byte[][] EphemeralPrefixes =
    [
        .. new[]
        {
            "endpointslices",
            "events",
            "leases",
            "masterleases",
            "pods",
            "ranges",
            "replicasets",
            "services/endpoints",
        }.Select(resource => (byte[])[.. Prefix, .. System.Text.Encoding.ASCII.GetBytes(resource), (byte)'/']),
    ];

    public static ReadOnlySpan<byte> Prefix => "/registry/"u8;

    /// <summary>
    /// The key in which API servers record their last compaction. Its value is a revision of one particular history, so
    /// it is never restored or imported.
    /// </summary>
    public static ReadOnlySpan<byte> CompactRevision => "compact_rev_key"u8;

    public static bool Contains(ReadOnlySpan<byte> key) => Keyspace.WithoutPrefix(key).StartsWith(Prefix);

    public static bool IsEphemeral(ReadOnlySpan<byte> key)
    {
        if (Contains(key))
            foreach (var resource in EphemeralPrefixes)
                if (Keyspace.WithoutPrefix(key).StartsWith(resource))
                    return true;
        return false;
    }
}
