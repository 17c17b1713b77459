using k8s.Models;
using Operator.Core.Model;

namespace Operator.Core.Workload;

/// <summary>Renders a member's StatefulSet from the <see cref="EffectiveSpec"/>.</summary>
static class DesiredStatefulSet
{
    public static V1StatefulSet Member(ClusterView view, MemberName name, BootstrapMode mode, V1StatefulSet? set)
    {
        var (cluster, image) = EffectiveSpec.Effective(view);
        return MemberStatefulSet.Build(
            view.Features,
            cluster,
            name,
            mode,
            view.Status.ClusterToken!,
            image,
            set,
            view.Platform
        );
    }

    /// <summary>Renders a member's StatefulSet from the last spec with which all members were ready.</summary>
    public static V1StatefulSet FromStableSpec(
        ClusterView view,
        MemberName name,
        BootstrapMode mode,
        V1StatefulSet? set
    )
    {
        var (cluster, image) = EffectiveSpec.Stable(view);
        return MemberStatefulSet.Build(
            view.Features,
            cluster,
            name,
            mode,
            view.Status.ClusterToken!,
            image,
            set,
            view.Platform
        );
    }

    /// <summary>
    /// Returns the bootstrap mode of a member that has a StatefulSet. The only possible change is to
    /// <see cref="BootstrapMode.Existing"/>.
    /// </summary>
    public static BootstrapMode BootstrapModeOf(ClusterView view, MemberHealth member)
    {
        var current = member.StatefulSet is null ? null : BootstrapMode.FromAnnotations(member.StatefulSet);
        return current is { Kind: BootstrapKind.Join } && member.Listed is not { Started: true }
            ? current
            : BootstrapMode.Existing(member.Name, view.Namespace);
    }
}
