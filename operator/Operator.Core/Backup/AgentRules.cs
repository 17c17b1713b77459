using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Workload;

namespace Operator.Core.Backup;

/// <summary>Runs the backup agents that have their own pods (see <see cref="AgentPlacement"/>).</summary>
/// <remarks>
/// Such an agent follows its member through updates, suspension and quiescing, as a sidecar would. It exists only while
/// the member's pod has no sidecar, because two agents of one member would have the same rank. A rolling update
/// therefore moves the agents one at a time, in either direction.
/// </remarks>
static class AgentRules
{
    /// <summary>
    /// How long a deleted pod may outlast its grace period, for example on a lost node, before it is replaced anyway.
    /// Backups stay correct if the old agent still runs.
    /// </summary>
    static readonly TimeSpan ForceAfter = TimeSpan.FromMinutes(1);

    public static Decision? Reconcile(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (
            view.Spec.Backup is not null
            && !AgentPlacement.IsSeparate(view.Cluster)
            && view.Pods.Any(pod => AgentPlacement.MayBeEvicted(pod, view.FeatureLevel))
        )
            return new SeparateAgents();
        var live = view.SeparateAgents.Where(agent => view.Owns(agent.StatefulSet)).ToDictionary(agent => agent.Member);
        return view.NextStep(
            diagnosis
                .Members.Select(member => member.Name)
                .Union(live.Keys.Order())
                .Select(name => NextStep(diagnosis, diagnosis.Find($"{name}"), live.GetValueOrDefault(name)))
                .OfType<Step>()
        );
    }

    /// <summary>Keeps a rolling update from removing the last sidecar while no other agent can take over.</summary>
    public static Decision.Decline? CheckRestart(ClusterView view, MemberHealth next)
    {
        var working = view
            .Backup.Agents.Where(agent => agent.Value is { HasScanned: true } || !IsCutOff(agent.Value))
            .Select(agent => agent.Key);
        return
            view.SeparateAgents is [var first, ..]
            && AgentContainer.IsIn(next.Pod?.Spec)
            && AgentPlacement.IsSeparate(EffectiveSpec.Effective(view).Cluster)
            && working.SequenceEqual([next.Name])
            ? new Decision.Decline(
                BackupReasons.BackupAgentUnreachable,
                $"{next.Name} is not restarted, because its pod has the only working backup agent"
                    + (Obstacle(view) ?? $"; check that pod {first.Member.AgentPod} can reach its member")
            )
            : null;

        static bool IsCutOff(AgentReport agent) => agent.LastFailure?.Reason == Reason.Unreachable;
    }

    /// <summary>Returns a message suffix that explains why an agent's pod does not run, or <c>null</c>.</summary>
    public static string? Obstacle(ClusterView view)
    {
        if (view.SeparateAgents.FirstOrDefault(agent => agent.Awaited is not null) is not { } waiting)
            return null;
        var cause = view
            .WarningEvents.Where(warning => warning.Uid == waiting.Awaited)
            .Select(warning => warning.Message)
            .Min(StringComparer.Ordinal);
        return $"; pod {waiting.Member.AgentPod} is not running{PodHealth.Tail(cause)}";
    }

    static Step? NextStep(Diagnosis diagnosis, MemberHealth? member, SeparateAgent? live)
    {
        if (live is { StatefulSet.Metadata.DeletionTimestamp: not null })
            return null;
        if (member is null || Render(diagnosis, member, live) is not { } rendered)
            return live is null ? null : new Step.Delete(live.StatefulSet);
        if (live is null || !ChildObject.IsCurrent(live.StatefulSet, rendered))
            return new Step.Apply(rendered);
        return live.Pod switch
        {
            null => null,
            { Metadata.DeletionTimestamp: { } deadline } pod => diagnosis.View.ObservedAt - deadline > ForceAfter
                ? new Step.DeletePod(pod, "it does not terminate") { Force = true }
                : null,
            var pod when PodRevision.IsSuperseded(live.StatefulSet, pod) => new Step.DeletePod(
                pod,
                "the backup agent runs an outdated template"
            ),
            var pod => SyncCertificates(member, pod),
        };
    }

    /// <summary>Returns the StatefulSet of a member's agent, or <c>null</c> if the member must not have one.</summary>
    static V1StatefulSet? Render(Diagnosis diagnosis, MemberHealth member, SeparateAgent? live)
    {
        var view = diagnosis.View;
        if (member.StatefulSet is not { } set || AgentContainer.IsIn(member.Pod?.Spec ?? set.Spec.Template.Spec))
            return null;
        // The seed may need a ReadWriteOnce backup volume, and a member's pod has the first claim to a quota.
        if (live is null && (!view.IsBootstrapped || member.Pod is null || view.Spec.Backup is null))
            return null;
        var (cluster, image) = EffectiveSpec.IsStableTemplate(view, member.CurrentTemplate, member.DesiredTemplate)
            ? EffectiveSpec.Stable(view)
            : EffectiveSpec.Effective(view);
        if (cluster.Spec.Backup is null || (live is null && !AgentPlacement.IsSeparate(cluster)))
            return null;
        return AgentStatefulSet.Build(
            view.Features,
            QuiescedLike(set, cluster),
            member.Name,
            image,
            replicas: set.Spec.Replicas == 0 || MustYield(diagnosis, live?.Pod) ? 0 : 1,
            view.Platform
        );
    }

    /// <summary>
    /// Quiesces an agent only after its member, whose template changes once no member can acknowledge a write.
    /// </summary>
    static StoreCluster QuiescedLike(V1StatefulSet member, StoreCluster cluster) =>
        cluster.Status is { Quiesce: { } quiesce } status
        && member.Spec.Template.Metadata.Annotations?.Contains(
            new(Annotations.QuiescedAt, Annotations.AttemptOf(quiesce))
        ) != true
            ? cluster with
            {
                Status = status with { Quiesce = null },
            }
            : cluster;

    /// <summary>Returns whether an agent must stay stopped, so that a member's pod fits into a quota.</summary>
    /// <remarks>
    /// 1. A ResourceQuota has room for the members, but not for all agents, whose StatefulSets keep trying.
    /// 2. The pod of orders-2 is deleted, and the pod of an agent is created first.
    /// 3. The new pod of orders-2 is rejected.
    /// Agents that ran while the cluster was ready have taken nothing from a member, and continue.
    /// </remarks>
    static bool MustYield(Diagnosis diagnosis, V1Pod? agent) =>
        diagnosis.Members.Any(member => member.Health.Reason == Reason.PodRejected)
        && (
            agent is null
            || agent.Metadata.CreationTimestamp
                >= Conditions.Find(diagnosis.View.Status.Conditions, ConditionTypes.Ready) switch
                {
                    { Status: "False", LastTransitionTime: var since } => since,
                    _ => diagnosis.View.ObservedAt,
                }
        );

    /// <summary>
    /// The agent mounts its member's certificate, so its kubelet is prompted to refresh it whenever the member's is.
    /// </summary>
    static Step.PatchMetadata? SyncCertificates(MemberHealth member, V1Pod agent) =>
        member.Pod?.GetAnnotation(Annotations.CertificatesHash) is { } contents
        && contents != agent.GetAnnotation(Annotations.CertificatesHash)
            ? new Step.PatchMetadata(
                V1Pod.KubeKind,
                agent.Name(),
                agent.Uid(),
                Labels: new Dictionary<string, string?> { [Labels.AgentOf] = member.Name.Cluster },
                Annotations: new Dictionary<string, string?> { [Annotations.CertificatesHash] = contents }
            )
            : null;
}
