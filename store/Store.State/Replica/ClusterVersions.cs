namespace Store.State;

/// <summary>How the version that all members agreed to moves.</summary>
public static class ClusterVersions
{
    /// <summary>The version to propose now; null when some member has not told its own, or nothing would rise. A
    /// downgrade is the one thing that lowers it.</summary>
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
