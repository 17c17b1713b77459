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

    /// <summary>From the template from which all served last.</summary>
    public static V1StatefulSet Former(ClusterView view, MemberName name, BootstrapMode mode, V1StatefulSet? set)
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

    /// <summary>The mode of a member that has a StatefulSet: it only ever moves towards existing.</summary>
    public static BootstrapMode BootstrapModeOf(ClusterView view, MemberHealth member)
    {
        var held = member.Set is null ? null : BootstrapMode.Of(member.Set);
        return held is { Kind: BootstrapKind.Join } && member.Listed is not { Started: true }
            ? held
            : BootstrapMode.Existing(member.Name, view.Namespace);
    }
}
