namespace Store.State.Membership;

/// <summary>Validates downgrade requests and detects when a downgrade is complete.</summary>
/// <remarks>
/// For example, enabling a downgrade to 3.7 in a 3.8 cluster lowers the cluster version to 3.7.0, so all members write
/// a format that version 3.7 can read. The members are then restarted with version 3.7 one at a time. The downgrade is
/// complete when the last member has published the target version. After that, the cluster version can be raised again.
/// </remarks>
public static class Downgrades
{
    /// <summary>
    /// Normalizes a version such as "3.7" or "3.7.5" to "3.7.0". Returns <c>null</c> if the string is not a valid
    /// version.
    /// </summary>
    public static string? Normalize(string version)
    {
        var parts = version.Split('.');
        if (
            parts.Length is < 2 or > 3
            || !parts.All(part => part.Length is > 0 and < 10 && part.All(char.IsAsciiDigit))
        )
            return null;
        return ClusterVersions.Parse(version) is var (major, minor) ? $"{major}.{minor}.0" : null;
    }

    /// <summary>
    /// Validates a downgrade. The target must be one minor version lower, and no other downgrade may be in progress.
    /// </summary>
    public static StoreError Check(ClusterView cluster, string target)
    {
        if (ClusterVersions.Parse(cluster.Version) is not var (major, minor))
            return StoreError.DowngradeClusterVersionNotFound;
        if (ClusterVersions.Parse(target) != (major, minor - 1))
            return StoreError.InvalidDowngradeTargetVersion;
        return cluster.DowngradeTarget.Length > 0 ? StoreError.DowngradeInProgress : StoreError.None;
    }

    public static StoreError CheckCancel(ClusterView cluster) =>
        cluster.DowngradeTarget.Length > 0 ? StoreError.None : StoreError.NoInflightDowngrade;

    /// <summary>Returns whether every member has published the target version.</summary>
    internal static bool IsDone(ClusterView cluster) =>
        cluster.DowngradeTarget.Length > 0
        && ClusterVersions.Parse(cluster.DowngradeTarget) is { } target
        && cluster.Members.Values.All(member => ClusterVersions.Parse(member.Version) == target);
}
