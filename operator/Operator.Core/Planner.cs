using Operator.Core.Auth;
using Operator.Core.Backup;
using Operator.Core.Bootstrap;
using Operator.Core.Lifecycle;
using Operator.Core.Membership;
using Operator.Core.Migration;
using Operator.Core.Model;
using Operator.Core.Monitoring;
using Operator.Core.Network;
using Operator.Core.Restore;
using Operator.Core.Rollout;
using Operator.Core.Storage;
using Operator.Core.Tls;
using Operator.Core.Workload;

namespace Operator.Core;

/// <summary>The operator's features, and the entry point to the pure core.</summary>
public static class Planner
{
    /// <summary>The order applies to conditions and to the parts of a pod. Rules run in the order of their priorities.
    /// </summary>
    public static readonly IReadOnlyList<Feature> Features =
    [
        new LifecycleFeature(),
        new MembershipFeature(),
        new RolloutFeature(),
        new StorageFeature(),
        new NetworkFeature(),
        new TlsFeature(),
        new AuthFeature(),
        new BackupFeature(),
        new MonitoringFeature(),
        new BootstrapFeature(),
        new RestoreFeature(),
        new MigrationFeature(),
    ];

    public static Diagnosis Diagnose(ClusterView view)
    {
        var invalid = view.SpecError ?? SpecValidation.Check(view);
        // With a SpecError, the view holds the last valid spec, which can be rendered.
        var template = invalid is null || view.SpecError is not null ? EffectiveSpec.Render(view) : null;
        return Diagnosis.Of(view, invalid, template);
    }

    public static Plan Decide(Diagnosis diagnosis) => Plan.For(diagnosis);
}
