namespace Operator.Core.Model;

/// <summary>A cluster's feature levels, as one of its members reported them. See upgrade.proto.</summary>
/// <param name="AvailableLevel">The highest level that is supported by all members that have ever started.</param>
public sealed record UpgradeState(int FeatureLevel, int AvailableLevel) : Observation;

/// <summary>The StoreCluster versions that the members have published. Their own status has etcd's version.</summary>
/// <param name="ByName">The versions by member name.</param>
public sealed record MemberVersions(ILookup<string, string> ByName) : Observation
{
    public string? Of(MemberName member) =>
        ByName[member.ToString()].FirstOrDefault() is { Length: > 0 } version
            ? BoundedText.Truncate(version, maxLength: 64)
            : null;
}
