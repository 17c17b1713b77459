using k8s.Models;
using Operator.Core.Membership;
using Operator.Core.Model;

namespace Operator.Core.Network;

/// <summary>A member's door to the outside (spec.services.members), and the address that it advertises.</summary>
/// <remarks>
/// 1. a member is known by its operation, and gets its Service before anything else;
/// 2. the load balancer's address goes to status.members, from where flags and certificates take it;
/// 3. only then is its StatefulSet made. An address that changes later is advertised from the member's next start on.
/// </remarks>
static class MemberService
{
    const string Suffix = "-client";

    public static string NameOf(MemberName member) => $"{member}{Suffix}";

    /// <summary>Null for Services that are no member's.</summary>
    static MemberName? Of(string cluster, string service) =>
        service.EndsWith(Suffix, StringComparison.Ordinal)
            ? MemberName.Parse(cluster, service[..^Suffix.Length])
            : null;

    /// <summary>As the Service has it now.</summary>
    public static string? Seen(ClusterView view, MemberName member) =>
        view
            .Services.FirstOrDefault(service => view.Owns(service) && service.Metadata.Name == NameOf(member))
            ?.Status?.LoadBalancer?.Ingress?.Select(ingress => ingress.Hostname ?? ingress.Ip)
            .FirstOrDefault(address => address is { Length: > 0 })
            ?.ToLowerInvariant();

    public static bool IsAwaited(ClusterView view, MemberName member) =>
        view.Spec.Services.Members is not null && member.ExternalAddress(view.Cluster) is null;

    public static Decision.Decline Awaited(MemberName member) =>
        new(
            NetworkReasons.AddressPending,
            $"Service {NameOf(member)} has no address yet; a load balancer has to give it one"
        );

    public static Decision? Keep(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        var members = view.Spec.Services.Members is null
            ? []
            : diagnosis
                .Members.Where(member =>
                    member.Health.State != MemberState.Leaving && !MembershipRules.IsUnwanted(diagnosis, member)
                )
                .Select(member => member.Name)
                .ToList();
        var missing = members.Select(member => ChildObject.Keep(Build(view, member), view.Services)?.Step);
        if (view.First(missing.OfType<Step>()) is { } apply)
            return apply;
        if (
            view.Services.FirstOrDefault(service =>
                view.Owns(service)
                && service.Metadata.DeletionTimestamp is null
                && Of(view.Name, service.Metadata.Name) is { } member
                && !members.Contains(member)
            ) is
            { } left
        )
            return new Step.Delete(left);
        if (members.Where(member => IsAwaited(view, member)).Cast<MemberName?>().FirstOrDefault() is not { } waiting)
            return null;
        var decline = Awaited(waiting);
        return view.Formed ? decline : new Decision.Halt(decline.Reason, decline.Message);
    }

    static V1Service Build(ClusterView view, MemberName member)
    {
        var cluster = view.Cluster;
        // A member needs the Service's address before it restarts, so a Service that must wait selects no pod.
        var selected = Exposure.IsAllowed(view) ? member.ToString() : "awaiting-authentication";
        var spec = cluster.Spec.Services.Members!;
        var labels = Labels.OfMember(member);
        return ChildObject.Complete(
            cluster,
            new V1Service
            {
                Metadata = new V1ObjectMeta
                {
                    Name = NameOf(member),
                    Labels = UserLabels.Under(labels, spec.Labels),
                    Annotations = UserLabels.Of(spec.Annotations),
                },
                Spec = new V1ServiceSpec
                {
                    Type = spec.Type,
                    Selector = new Dictionary<string, string> { [Labels.Member] = selected },
                    Ports = [Ports.OfService("client", Ports.Client)],
                },
            }
        );
    }
}
