namespace Operator.Core.Model;

/// <summary>The observed state that concerns a single feature. See <see cref="Observations"/>.</summary>
/// <remarks>
/// This directory must not depend on the features, so it declares only an empty base type for each observation. The
/// feature derives one record from that type, and reads it with an exhaustive switch, which needs no cast.
/// </remarks>
public closed record Observation
{
    public closed record OfAuth : Observation;

    public closed record OfBackup : Observation;

    public closed record OfBootstrap : Observation;

    public closed record OfDryRun : Observation;

    public closed record OfImageCheck : Observation;

    public closed record OfMonitoring : Observation;

    public closed record OfNetwork : Observation;

    public closed record OfNodes : Observation;

    public closed record OfReplication : Observation;

    public closed record OfRestore : Observation;

    public closed record OfRollout : Observation;

    public closed record OfTenants : Observation;

    public closed record OfTls : Observation;
}
