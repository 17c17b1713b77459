using Store.Protocol.Upgrades;

namespace Operator.Tests;

/// <summary>Simulates the feature levels that images support, and the members' UpgradeService.</summary>
sealed class SimulatedUpgrades
{
    public const string Service = "/storecluster.upgrade.UpgradeService/";

    /// <summary>The images whose tag starts with "next" support levels 1 and 2. All others support only 1.</summary>
    public const string NextImage = "localhost/store:next";

    const int FailedPrecondition = 9;

    /// <summary>Why the store rejects every finalization, such as a standby at a lower level.</summary>
    public string? Obstacle { get; set; }

    /// <summary>The feature level of all backups.</summary>
    public uint BackupLevel { get; set; } = 1;

    public static uint NewestLevelOf(string image) => image.StartsWith(NextImage, StringComparison.Ordinal) ? 2u : 1u;

    /// <summary>Returns how a process exits if its image does not support the level.</summary>
    public static SimulatedExit? Check(string image, uint level) =>
        level > NewestLevelOf(image) ? SimulatedExit.DataIncompatible : null;

    public static UpgradeStatus Describe(StoreGroup group) =>
        new()
        {
            FeatureLevel = group.FeatureLevel,
            AvailableLevel = group.Members.Min(member => member.NewestLevel),
            Members =
            {
                group.Members.Select(member => new MemberVersion
                {
                    Name = member.Name,
                    Version = member.Started ? $"0.{member.NewestLevel}.0" : "",
                    MaxFeatureLevel = member.NewestLevel,
                }),
            },
        };

    public UpgradeStatus FinalizeUpgrade(StoreGroup group, FinalizeRequest request)
    {
        if (request.FeatureLevel <= group.FeatureLevel)
            return Describe(group);
        if (group.Members.Find(one => one.Process is null || one.NewestLevel < request.FeatureLevel) is { } member)
            throw new SimulatedRejection(FailedPrecondition, $"{member.Name} does not support the level");
        if (Obstacle is not null)
            throw new SimulatedRejection(FailedPrecondition, Obstacle);
        group.FeatureLevel = request.FeatureLevel;
        return Describe(group);
    }
}
