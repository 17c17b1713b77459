using k8s;
using k8s.Models;
using Operator.Api;

namespace Operator.Core.Model;

/// <summary>
/// Defines what one feature contributes to a StoreCluster, apart from its rules. All overrides are optional and must be
/// pure functions.
/// </summary>
/// <remarks>
/// A feature that needs additional state declares an <see cref="Observation"/>.
/// </remarks>
public abstract class Feature
{
    /// <summary>Runs the checks that CEL cannot express. Each result is an error message or <c>null</c>.</summary>
    public virtual IEnumerable<string?> Validate(StoreCluster cluster) => [];

    /// <summary>Returns the observed objects of this feature, which are checked for ownership and adopted.</summary>
    public virtual IEnumerable<IKubernetesObject<V1ObjectMeta>> Children(ClusterView view) => [];

    /// <summary>Adds the pod settings that all members share. Changing them causes a rolling update.</summary>
    public virtual void ConfigureTemplate(PodBuilder pod) { }

    /// <summary>Adds the pod settings that are specific to one member. Changing them causes no restart.</summary>
    public virtual void ConfigureMember(PodBuilder pod, MemberIdentity member) { }

    /// <summary>
    /// Returns the feature's conditions. A condition whose value is <c>null</c> is omitted from status.
    /// </summary>
    public virtual IEnumerable<(string Type, ConditionValue? Value)> ReportConditions(Diagnosis diagnosis, Plan plan) =>
        [];

    /// <summary>Sets the feature's fields in the new status, which already has its conditions.</summary>
    public virtual StoreClusterStatus ReportStatus(StoreClusterStatus status, Diagnosis diagnosis) => status;
}
