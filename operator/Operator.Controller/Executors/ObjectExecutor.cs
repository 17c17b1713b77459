using System.Net;
using k8s;
using k8s.Models;
using Operator.Core;

namespace Operator.Controller;

/// <summary>Makes, changes and deletes what a cluster consists of in Kubernetes.</summary>
sealed class ObjectExecutor(KubeApi api, Caches caches, EventRecorder events)
{
    readonly ObjectWriter writer = new(api);
    readonly ChildWriter children = new(api, events);

    /// <returns>Null, or what went wrong.</returns>
    public Task<string?> ExecuteAsync(ClusterView view, Step step, CancellationToken cancellation)
    {
        Task<string?> DeleteAsync<T>(string name, string uid)
            where T : class => writer.DeleteAsync<T>(ObjectWriter.Key(view, name), uid, cancellation);

        return step switch
        {
            Step.Apply apply => ApplyAsync(view, apply.Object, cancellation),
            Step.TryPod attempt => TryAsync(view, attempt, cancellation),
            Step.TryVolume attempt => TryAsync(view, attempt, cancellation),
            Step.ScaleStatefulSet scale => children.ScaleAsync(view, scale, caches.StatefulSets, cancellation),
            Step.TellSwitchOver tell => writer.PatchAsync(
                ObjectWriter.Key(view, tell.Pod),
                Fields.Annotation(tell.Uid, Annotations.SwitchOver, tell.SwitchOver ? "true" : "false"),
                caches.Pods,
                cancellation
            ),
            Step.Inherit { Kind: "Secret" } inherit => InheritAsync<V1Secret>(view, inherit, null, cancellation),
            Step.Inherit { Kind: "Pod" } inherit => InheritAsync(view, inherit, caches.Pods, cancellation),
            Step.Inherit inherit => InheritAsync(view, inherit, caches.Claims, cancellation),
            Step.Adopt adopt => AdoptAsync(view, adopt.Child, cancellation),
            Step.DeletePod delete => DeletePodAsync(view, delete, cancellation),
            Step.DeleteStatefulSet delete => DeleteAsync<V1StatefulSet>(delete.Member.ToString(), delete.Uid),
            Step.Delete { Child: V1NetworkPolicy policy } => DeleteAsync<V1NetworkPolicy>(policy.Name(), policy.Uid()),
            Step.Delete { Child: V1Service service } => DeleteAsync<V1Service>(service.Name(), service.Uid()),
            Step.Delete { Child: V1PodDisruptionBudget pdb } => DeleteAsync<V1PodDisruptionBudget>(
                pdb.Name(),
                pdb.Uid()
            ),
            Step.Delete { Child: PodMonitor monitor } => DeleteAsync<PodMonitor>(monitor.Name(), monitor.Uid()),
            _ => throw new InvalidOperationException($"{step.GetType().Name} is no step for the executor"),
        };
    }

    async Task<string?> ApplyAsync(
        ClusterView view,
        IKubernetesObject<V1ObjectMeta> rendered,
        CancellationToken cancellation
    ) =>
        rendered switch
        {
            V1StatefulSet set => await ClaimTakenAsync(view, set, cancellation)
                ?? await children.WriteAsync(view, set, caches.StatefulSets, cancellation),
            V1Service service => await children.WriteAsync(view, service, caches.Services, cancellation),
            V1PodDisruptionBudget budget => await children.WriteAsync(view, budget, caches.Budgets, cancellation),
            V1NetworkPolicy policy => await children.WriteAsync(view, policy, caches.NetworkPolicies, cancellation),
            PodMonitor monitor => await children.WriteAsync(view, monitor, cache: null, cancellation),
            ManagedCertificate certificate => await children.WriteAsync(view, certificate, cache: null, cancellation),
            _ => throw new InvalidOperationException($"{rendered.GetType().Name} is no object of a cluster"),
        };

    /// <summary>A StatefulSet uses any PVC of the expected name, even one with another application's data.</summary>
    async Task<string?> ClaimTakenAsync(ClusterView view, V1StatefulSet rendered, CancellationToken cancellation)
    {
        if (
            caches.StatefulSets.Get(ObjectWriter.Key(view, rendered.Name())) is not null
            || MemberName.Parse(view.Name, rendered.Name()) is not { } member
        )
            return null;
        foreach (var needed in Needed(view, member))
        {
            var key = ObjectWriter.Key(view, needed.Claim);
            var there = await api.GetAsync<V1PersistentVolumeClaim>(key, cancellation);
            if (there.Value is { } claim && !Labels.AreOn(claim.Metadata, view.Name))
                return $"PersistentVolumeClaim {needed.Claim} exists and belongs to another owner; rename the"
                    + " StoreCluster, or delete the claim if nobody needs its data";
            if (there.Error is { NotFound: false } error)
                return error.ToString();
        }

        return null;
    }

    /// <summary>Whose claims have to be free, or this cluster's. The first member of a new cluster looks for those of
    /// all: where its own volume is lost, it would form an empty cluster beside the data of the others.</summary>
    static IEnumerable<MemberName> Needed(ClusterView view, MemberName member) =>
        view is { Formed: false, Status.Restoration: null }
            ? Enumerable
                .Range(1, view.Spec.Replicas)
                .Select(number => new MemberName(view.Name, number))
                .Prepend(member)
                .Distinct()
            : [member];

    /// <summary>An operator that may not list quotas goes by the dry run alone.</summary>
    async Task<string?> TryAsync(ClusterView view, Step.TryPod attempt, CancellationToken cancellation)
    {
        var error = await api.TryCreateAsync(attempt.Pod, cancellation);
        var quotas = await api.ListAsync<V1ResourceQuota>(view.Namespace, labels: null, fields: null, cancellation);
        var ranges = await api.ListAsync<V1LimitRange>(view.Namespace, labels: null, fields: null, cancellation);
        if ((quotas.Error ?? ranges.Error) is { Status: not HttpStatusCode.Forbidden } unread)
            return unread.ToString();
        var limiting = quotas.Value?.Items ?? [];
        var shortfall = PodQuota.Shortfall(attempt.Admitted, attempt.Old, limiting, ranges.Value?.Items ?? []);
        var kept = $"pod {attempt.Old.Name()} is not restarted, because its successor would be rejected";
        Decision.Decline? refusal =
            error is { SaysNothingOfPod: false }
                ? new(Reason.PodRejected, $"{kept} ({ContainerResources.Advice(attempt.Pod.Spec)}): {error.Message}")
            : shortfall is not null ? new(Reason.QuotaExceeded, $"{kept}: {shortfall}")
            : null;
        caches.Trials[ObjectWriter.Key(view, view.Name)] = new PodDryRun(attempt.Template, refusal, view.ObservedAt)
        {
            Replaces = limiting.Count > 0 ? attempt.Old.Uid() : null,
        };
        return null;
    }

    async Task<string?> TryAsync(ClusterView view, Step.TryVolume attempt, CancellationToken cancellation)
    {
        if (await api.TryCreateAsync(attempt.Claim, cancellation) is { SaysNothing: false } error)
            return $"Kubernetes refuses volume claim {attempt.Claim.Metadata.Name}, which is needed beside those that"
                + $" are there, so no member is stopped: {error.Message}";
        caches.AcceptedVolumes[ObjectWriter.Key(view, view.Name)] = view.ObservedAt;
        return null;
    }

    async Task<string?> DeletePodAsync(ClusterView view, Step.DeletePod delete, CancellationToken cancellation) =>
        ObjectWriter.Words(
            await api.DeleteAsync<V1Pod>(
                ObjectWriter.Key(view, delete.Pod),
                delete.Uid,
                version: null,
                delete.Force ? 0 : null,
                cancellation
            )
        );

    async Task<string?> InheritAsync<T>(
        ClusterView view,
        Step.Inherit inherit,
        ObjectCache<T>? store,
        CancellationToken cancellation
    )
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        var metadata = new Fields
        {
            ["uid"] = inherit.Uid,
            ["labels"] = inherit.Labels,
            ["annotations"] = inherit.Annotations,
        };
        var key = ObjectWriter.Key(view, inherit.Name);
        var error = await writer.PatchAsync(key, new Fields { ["metadata"] = metadata }, store, cancellation);
        if (error is not null || !inherit.IsDrift)
            return error;
        children.Report(view, inherit.Kind, inherit.Name, inherit.Labels.Keys.Select(one => $"metadata.labels.{one}"));
        return children.Loop(view, inherit.Kind, inherit.Name, inherit.Identity());
    }

    async Task<string?> AdoptAsync(
        ClusterView view,
        IKubernetesObject<V1ObjectMeta> child,
        CancellationToken cancellation
    )
    {
        var error = await writer.OwnerGoneAsync(view, cancellation) ?? await TakeBackAsync(view, child, cancellation);
        if (error is null)
            children.Report(view, child.Kind, child.Name(), ["metadata.ownerReferences"]);
        return error;
    }

    Task<string?> TakeBackAsync(ClusterView view, IKubernetesObject<V1ObjectMeta> child, CancellationToken cancellation)
    {
        Task<string?> PatchAsync<T>(ObjectCache<T>? store)
            where T : class, IKubernetesObject<V1ObjectMeta>
        {
            // Of the one that was seen, as long as nobody has changed it.
            var metadata = new Fields
            {
                ["uid"] = child.Metadata.Uid,
                ["resourceVersion"] = child.Metadata.ResourceVersion,
                ["ownerReferences"] = new[] { Labels.Owner(view.Cluster) },
            };
            return writer.PatchAsync(
                ObjectWriter.Key(view, child.Metadata.Name),
                new Fields { ["metadata"] = metadata },
                store,
                cancellation
            );
        }

        return child switch
        {
            V1StatefulSet => PatchAsync(caches.StatefulSets),
            V1Service => PatchAsync(caches.Services),
            V1PodDisruptionBudget => PatchAsync(caches.Budgets),
            V1NetworkPolicy => PatchAsync(caches.NetworkPolicies),
            V1Secret => PatchAsync<V1Secret>(store: null),
            ManagedCertificate => PatchAsync<ManagedCertificate>(store: null),
            _ => throw new InvalidOperationException($"{child.GetType().Name} is no object of a cluster"),
        };
    }
}
