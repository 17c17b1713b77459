namespace Store.State.Membership;

/// <summary>Determines the cluster version from the versions of the members.</summary>
public static class ClusterVersions
{
    /// <summary>
    /// Returns the cluster version to propose, or <c>null</c> if no change is needed. The version is raised only after
    /// every member has published its own version. Only a downgrade lowers the cluster version.
    /// </summary>
    public static string? Next(ClusterView cluster)
    {
        if (cluster.DowngradeTarget.Length > 0)
            return cluster.DowngradeTarget == cluster.Version ? null : cluster.DowngradeTarget;
        var versions = cluster.Members.Values.Select(member => Parse(member.Version)).ToList();
        if (versions.Contains(null) || versions.Min() is not { } next)
            return null;
        if (Parse(cluster.Version) is { } current && next.CompareTo(current) <= 0)
            return null;
        return $"{next.Major}.{next.Minor}.0";
    }

    public static (int Major, int Minor)? Parse(string version)
    {
        var parts = version.Split('.');
        return parts.Length >= 2 && int.TryParse(parts[0], out var major) && int.TryParse(parts[1], out var minor)
            ? (major, minor)
            : null;
    }
}
