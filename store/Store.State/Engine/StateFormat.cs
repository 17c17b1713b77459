namespace Store.State.Engine;

/// <summary>
/// Defines the on-disk state formats and selects the format to write. A new format is used only after the cluster
/// version guarantees that every member can read it. Until then, any member can be rolled back to the previous software
/// version. After the format changes, the previous software version rejects the data with a one-line error. If the
/// cluster version is lowered, the old format is written again when the next entry is applied.
/// </summary>
static class StateFormat
{
    public const byte First = 1;

#if NEXT_FORMAT
    // Upgrade tests use this build to simulate the next release. The simulated format is identical except for its
    // version number.
    public const byte Newest = 2;
#else
    public const byte Newest = 1;
#endif

    /// <summary>The minimum cluster version for each format, starting with the second format.</summary>
    static readonly (int Major, int Minor)[] MinClusterVersions = [(3, 8)];

    /// <summary>Returns the newest format that every member of a cluster at this version can read.</summary>
    public static byte ForClusterVersion((int Major, int Minor)? clusterVersion)
    {
        var format = First;
        if (clusterVersion is not { } version)
            return format;
        while (format < Newest && version.CompareTo(MinClusterVersions[format - First]) >= 0)
            format++;
        return format;
    }

    public static void RequireKnown(byte found)
    {
        if (found is < First or > Newest)
            throw new StateFormatException(found, Newest);
    }
}
