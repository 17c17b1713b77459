using Operator.Core.Auth;
using Operator.Core.Backup;
using Operator.Core.Bootstrap;
using Operator.Core.Lifecycle;
using Operator.Core.Model;
using Operator.Core.Monitoring;
using Operator.Core.Network;
using Operator.Core.Replication;
using Operator.Core.Restore;
using Operator.Core.Rollout;
using Operator.Core.Storage;
using Operator.Core.Tenants;
using Operator.Core.Tls;
using Operator.Core.Upgrade;
using Operator.Core.Workload;

namespace Operator.Core;

/// <summary>Lists the operator's features and provides the entry point to the pure planning logic.</summary>
public static class Planner
{
    /// <summary>
    /// The features that contribute validation, pod settings or status, in the order in which they do so. Their rules
    /// are in <see cref="RuleList"/>.
    /// </summary>
    public static readonly IReadOnlyList<Feature> Features =
    [
        new LifecycleFeature(),
        new RolloutFeature(),
        new UpgradeFeature(),
        new StorageFeature(),
        new NetworkFeature(),
        new TlsFeature(),
        new AuthFeature(),
        new TenantsFeature(),
        new BackupFeature(),
        new MonitoringFeature(),
        new BootstrapFeature(),
        new QuiescedPod(),
        new RevisionFloor(),
        new ReplicationFeature(),
        new ShadowFeature(),
    ];

    public static Diagnosis Diagnose(ClusterView view)
    {
        var invalid = view.SpecError ?? SpecValidation.Check(view);
        // If SpecError is set, the view contains the last valid spec, which can be rendered.
        var template = invalid is null || view.SpecError is not null ? EffectiveSpec.EffectiveFingerprint(view) : null;
        return Diagnosis.Create(view, invalid, template);
    }

    public static Plan Decide(Diagnosis diagnosis) => Plan.For(diagnosis);
}
