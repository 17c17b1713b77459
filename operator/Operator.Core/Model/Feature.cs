using k8s;
using k8s.Models;
using Operator.Api;

namespace Operator.Core.Model;

/// <summary>Everything that one feature contributes to a StoreCluster. All members are pure and optional.</summary>
/// <remarks>A feature that needs facts of its own declares an observation type: see
/// <see cref="ClusterView.Observed{T}"/>.</remarks>
public abstract class Feature
{
    public virtual IEnumerable<Rule> Rules => [];

    /// <summary>Checks that CEL cannot express. Each result is an error message, or null.</summary>
    public virtual IEnumerable<string?> Validate(StoreCluster cluster) => [];

    /// <summary>The observed objects of this feature, which are checked for ownership and adopted.</summary>
    public virtual IEnumerable<IKubernetesObject<V1ObjectMeta>> Children(ClusterView view) => [];

    /// <summary>Adds what all members' pods share. A change here causes a rolling update.</summary>
    public virtual void ConfigureTemplate(PodBuilder pod) { }

    /// <summary>Adds what is specific to one member. A change here restarts nothing.</summary>
    public virtual void ConfigureMember(PodBuilder pod, MemberIdentity member) { }

    /// <summary>A condition whose value is null is left out of status.</summary>
    public virtual IEnumerable<(string Type, ConditionValue? Value)> ReportConditions(Diagnosis diagnosis, Plan plan) =>
        [];

    /// <summary>Sets the feature's fields in the new status, which already has its conditions.</summary>
    public virtual StoreClusterStatus ReportStatus(StoreClusterStatus status, Diagnosis diagnosis) => status;
}
