using k8s.Models;
using Operator.Core.Model;
using Operator.Core.Tls;

namespace Operator.Core.Network;

/// <summary>Keeps clients routed to healthy members while a sidecar makes their pods unready.</summary>
/// <remarks>
/// Kubernetes cannot exclude a container from a pod's readiness. While a sidecar is failing, the Services therefore
/// ignore readiness and select pods by <see cref="Labels.Routed"/>, which the operator maintains. At all other times
/// they use readiness, so that routing does not depend on the operator. New pods have the label, so they are reachable
/// even if the operator stops in the meantime. During a client CA rotation, the client Service also requires the label,
/// in addition to readiness, if some members would fail its old clients (see <see cref="Withheld"/>).
/// </remarks>
static class Routing
{
    /// <summary>
    /// How long a restarted sidecar must run before it counts as recovered, as in the kubelet's backoff. Otherwise,
    /// each crash of a crash loop would remove the endpoints until the operator reacts.
    /// </summary>
    static readonly TimeSpan StableAfter = TimeSpan.FromMinutes(10);

    public static bool IsByLabel(Diagnosis diagnosis) =>
        diagnosis.Members.Any(member => Sidecars.DescribeFailure(member) is not null)
        || (
            IsInEffect(diagnosis.View)
            && diagnosis
                .View.Pods.SelectMany(Sidecars.Of)
                .Any(sidecar => IsUnstable(sidecar, diagnosis.View.ObservedAt))
        );

    /// <summary>
    /// Returns the members that the client Service omits, because clients with only the old CA would reject them. They
    /// are omitted only while another member can serve.
    /// </summary>
    public static IReadOnlyList<MemberName> Withheld(Diagnosis diagnosis)
    {
        var rejected = ClientOverlap.MembersWithoutOldCA(diagnosis);
        var hasAlternative = diagnosis.Members.Any(member =>
            member is { Ready: true, Pod.Metadata.DeletionTimestamp: null } && !rejected.Contains(member.Name)
        );
        return hasAlternative ? rejected : [];
    }

    /// <summary>Configures how a Service selects pods.</summary>
    /// <param name="byLabel">Whether the label replaces readiness.</param>
    /// <param name="withholds">Whether the label is required in any case.</param>
    public static V1ServiceSpec WithRouting(this V1ServiceSpec service, bool byLabel, bool withholds = false)
    {
        if (byLabel)
            service.PublishNotReadyAddresses = true;
        if (byLabel || withholds)
            service.Selector[Labels.Routed] = "true";
        return service;
    }

    public static Decision? LabelPods(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        var isByLabel = IsByLabel(diagnosis) || IsInEffect(view);
        var withheld = Withheld(diagnosis).Select(member => member.Pod).ToList();
        return view.NextStep(
            from pod in view.Pods
            where MemberName.FromPodName(view.Name, pod.Name()) is not null
            let desired = (!isByLabel || CanServe(diagnosis, pod)) && !withheld.Contains(pod.Name()) ? "true" : "false"
            where pod.GetLabel(Labels.Routed) != desired
            select new Step.PatchMetadata(
                "Pod",
                pod.Name(),
                pod.Uid(),
                new Dictionary<string, string?> { [Labels.Routed] = desired },
                new Dictionary<string, string?>()
            )
        );
    }

    /// <summary>
    /// An unready pod must respond to the operator. Its status does not change when its node fails, and the sidecar
    /// that is down may be a proxy that clients need.
    /// </summary>
    static bool CanServe(Diagnosis diagnosis, V1Pod pod) =>
        pod.Metadata.DeletionTimestamp is null
        && (Conditions.IsReady(pod) || diagnosis.Members.Any(member => member.Ready && member.Name.Pod == pod.Name()));

    static bool IsInEffect(ClusterView view) =>
        view.Services.Any(service =>
            view.Owns(service)
            && service.Spec is { PublishNotReadyAddresses: true } spec
            && spec.Selector?.ContainsKey(Labels.Routed) == true
        );

    static bool IsUnstable(V1ContainerStatus sidecar, DateTime now) =>
        sidecar.RestartCount > 0 && !(now - sidecar.State?.Running?.StartedAt >= StableAfter);
}
