using k8s.Models;

namespace Operator.Core;

/// <summary>A member's StatefulSet as it ought to be now, given the one that is there.</summary>
static class WantedStatefulSet
{
    public static V1StatefulSet Member(ClusterView view, MemberName name, Ticket ticket, V1StatefulSet? set)
    {
        var (cluster, image) = Rollback.Effective(view);
        return MemberStatefulSet.Build(cluster, name, ticket, view.Status.ClusterToken!, image, set, view.Platform);
    }

    /// <summary>From the template from which all served last.</summary>
    public static V1StatefulSet Former(ClusterView view, MemberName name, Ticket ticket, V1StatefulSet? set)
    {
        var (cluster, image) = Rollback.Stable(view);
        return MemberStatefulSet.Build(cluster, name, ticket, view.Status.ClusterToken!, image, set, view.Platform);
    }

    /// <summary>The ticket of a member that has a StatefulSet: it only ever moves towards sealed.</summary>
    public static Ticket TicketOf(ClusterView view, MemberHealth member)
    {
        var held = member.Set is null ? null : Ticket.Of(member.Set);
        return held is { Kind: TicketKind.Join } && member.Listed is not { Started: true }
            ? held
            : Ticket.Sealed(member.Name, view.Namespace);
    }
}
