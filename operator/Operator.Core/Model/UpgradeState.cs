namespace Operator.Core.Model;

/// <summary>A cluster's feature levels, as one of its members reported them. See upgrade.proto.</summary>
/// <param name="AvailableLevel">The highest level that all members support.</param>
public sealed record UpgradeState(int FeatureLevel, int AvailableLevel);
