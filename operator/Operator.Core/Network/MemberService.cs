using k8s.Models;
using Operator.Core.Membership;
using Operator.Core.Model;

namespace Operator.Core.Network;

/// <summary>
/// Manages the Service that exposes a single member outside Kubernetes (spec.services.members), and the address that
/// the member advertises.
/// </summary>
/// <remarks>
/// 1. The Service is created first, as soon as the operator starts to add the member.
/// 2. The load balancer's address is recorded in status.members. The member's flags and certificates use the recorded
///    address.
/// 3. The member's StatefulSet is created only after the address has been recorded.
/// If the address changes later, the member advertises the new address after its next restart.
/// </remarks>
static class MemberService
{
    const string Suffix = "-client";

    public static string NameOf(MemberName member) => $"{member}{Suffix}";

    /// <summary>Returns the member that a Service belongs to, or <c>null</c> if it is not a member's Service.</summary>
    static MemberName? MemberOf(string cluster, string service) =>
        service.EndsWith(Suffix, StringComparison.Ordinal)
            ? MemberName.Parse(cluster, service[..^Suffix.Length])
            : null;

    /// <summary>Returns the current load balancer address of the member's Service.</summary>
    public static string? CurrentAddress(ClusterView view, MemberName member) =>
        view
            .Services.FirstOrDefault(service => view.Owns(service) && service.Metadata.Name == NameOf(member))
            ?.Status?.LoadBalancer?.Ingress?.Select(ingress => ingress.Hostname ?? ingress.Ip)
            .FirstOrDefault(address => address is { Length: > 0 })
            ?.ToLowerInvariant();

    public static bool IsAddressPending(ClusterView view, MemberName member) =>
        view.Spec.Services.Members is not null && member.ExternalAddress(view.Cluster) is null;

    public static Decision.Decline AwaitAddress(MemberName member) =>
        new(
            NetworkReasons.AddressPending,
            $"waiting for a load balancer to assign an address to Service {NameOf(member)}"
        );

    public static Decision? Reconcile(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        var members = view.Spec.Services.Members is null
            ? []
            : diagnosis
                .Members.Where(member =>
                    member.Health.State != MemberState.Leaving && !MembershipRules.IsNoLongerNeeded(diagnosis, member)
                )
                .Select(member => member.Name)
                .ToList();
        // A member that the client Service omits keeps its own Service.
        var withheld = Routing.Withheld(diagnosis);
        var missing = members.Select(member =>
            ChildObject
                .Ensure(Build(view, member, Routing.IsByLabel(diagnosis) && !withheld.Contains(member)), view.Services)
                ?.Step
        );
        if (view.NextStep(missing.OfType<Step>()) is { } apply)
            return apply;
        if (
            view.Services.FirstOrDefault(service =>
                view.Owns(service)
                && service.Metadata.DeletionTimestamp is null
                && MemberOf(view.Name, service.Metadata.Name) is { } member
                && !members.Contains(member)
            ) is
            { } left
        )
            return new Step.Delete(left);
        if (
            members.Where(member => IsAddressPending(view, member)).Cast<MemberName?>().FirstOrDefault()
            is not { } waiting
        )
            return null;
        var decline = AwaitAddress(waiting);
        return view.IsBootstrapped ? decline : new Decision.Halt(decline.Reason, decline.Message);
    }

    static V1Service Build(ClusterView view, MemberName member, bool byLabel)
    {
        var cluster = view.Cluster;
        // The Service is created early, because a member needs the Service's address before it restarts. The Service
        // selects no pod until external access is allowed.
        var selected = Exposure.IsAllowed(view) ? member.ToString() : "awaiting-authentication";
        var spec = cluster.Spec.Services.Members!;
        var labels = Labels.ForMember(member);
        return ChildObject.Complete(
            cluster,
            new V1Service
            {
                Metadata = new V1ObjectMeta
                {
                    Name = NameOf(member),
                    Labels = UserLabels.Merge(labels, spec.Labels),
                    Annotations = UserLabels.Normalize(spec.Annotations),
                },
                Spec = new V1ServiceSpec
                {
                    Type = spec.Type,
                    Selector = new Dictionary<string, string> { [Labels.Member] = selected },
                    Ports = [Ports.ServicePort("client", Ports.Client)],
                }.WithRouting(byLabel),
            }
        );
    }
}
