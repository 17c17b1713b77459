namespace Store.State;

/// <summary>
/// The keys under which Kubernetes stores its objects. Writing them directly bypasses the API server, and with it
/// admission, quotas and conversion.
/// </summary>
public static class KubernetesKeys
{
    /// <summary>
    /// Objects that tell of a past runtime: a pod of then names a node and an address that have been given away.
    /// Kubernetes makes them anew from the objects that own them.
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
        }.Select(folder => (byte[])[.. Prefix, .. System.Text.Encoding.ASCII.GetBytes(folder), (byte)'/']),
    ];

    public static ReadOnlySpan<byte> Prefix => "/registry/"u8;

    public static bool Contains(ReadOnlySpan<byte> key) => key.StartsWith(Prefix);

    public static bool IsEphemeral(ReadOnlySpan<byte> key)
    {
        if (Contains(key))
            foreach (var folder in EphemeralPrefixes)
                if (key.StartsWith(folder))
                    return true;
        return false;
    }
}
