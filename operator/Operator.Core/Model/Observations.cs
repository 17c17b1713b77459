namespace Operator.Core.Model;

/// <summary>
/// The observations of all features. An observation is <c>null</c> if it was not needed or could not be made.
/// </summary>
/// <remarks>
/// <see cref="With"/> needs a property for every kind of <see cref="Observation"/>, and every property is required. The
/// controller's <c>Observer</c> therefore does not compile until it supplies a new observation.
/// </remarks>
public sealed record Observations
{
    public required Observation.OfAuth? Auth { get; init; }
    public required Observation.OfBackup? Backup { get; init; }
    public required Observation.OfBootstrap? Bootstrap { get; init; }
    public required Observation.OfDryRun? DryRun { get; init; }
    public required Observation.OfImageCheck? ImageCheck { get; init; }
    public required Observation.OfMonitoring? Monitoring { get; init; }
    public required Observation.OfNetwork? Network { get; init; }
    public required Observation.OfNodes? Nodes { get; init; }
    public required Observation.OfReplication? Replication { get; init; }
    public required Observation.OfRestore? Restore { get; init; }
    public required Observation.OfRollout? Rollout { get; init; }
    public required Observation.OfTenants? Tenants { get; init; }
    public required Observation.OfTls? Tls { get; init; }
    public required UpgradeState? Upgrade { get; init; }
    public required MemberVersions? Versions { get; init; }

    /// <summary>The state of a view before any observer has run.</summary>
    internal static readonly Observations None = new()
    {
        Auth = null,
        Backup = null,
        Bootstrap = null,
        DryRun = null,
        ImageCheck = null,
        Monitoring = null,
        Network = null,
        Nodes = null,
        Replication = null,
        Restore = null,
        Rollout = null,
        Tenants = null,
        Tls = null,
        Upgrade = null,
        Versions = null,
    };

    internal Observations With(Observation observation) =>
        observation switch
        {
            Observation.OfAuth auth => this with { Auth = auth },
            Observation.OfBackup backup => this with { Backup = backup },
            Observation.OfBootstrap bootstrap => this with { Bootstrap = bootstrap },
            Observation.OfDryRun dryRun => this with { DryRun = dryRun },
            Observation.OfImageCheck imageCheck => this with { ImageCheck = imageCheck },
            Observation.OfMonitoring monitoring => this with { Monitoring = monitoring },
            Observation.OfNetwork network => this with { Network = network },
            Observation.OfNodes nodes => this with { Nodes = nodes },
            Observation.OfReplication replication => this with { Replication = replication },
            Observation.OfRestore restore => this with { Restore = restore },
            Observation.OfRollout rollout => this with { Rollout = rollout },
            Observation.OfTenants tenants => this with { Tenants = tenants },
            Observation.OfTls tls => this with { Tls = tls },
            UpgradeState upgrade => this with { Upgrade = upgrade },
            MemberVersions versions => this with { Versions = versions },
        };
}
