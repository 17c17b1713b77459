using k8s;
using k8s.Models;
using Operator.Controller.Errors;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;
using Operator.Core.Monitoring;
using Operator.Core.Tls;

namespace Operator.Controller.Executors;

/// <summary>Creates, changes and deletes the Kubernetes objects of a cluster.</summary>
sealed class ObjectExecutor(ObjectWriter writer, Caches caches, DriftReporter drift)
{
    readonly ClusterView view = writer.View;
    readonly ChildWriter children = new(writer, drift);

    public Task<ReconcileError?> ExecuteAsync(Step.ObjectChange step) =>
        step switch
        {
            Step.Apply { Object: V1StatefulSet set } => ApplyAsync(set),
            Step.Apply { Object: V1Service service } => children.WriteAsync(service),
            Step.Apply { Object: V1PodDisruptionBudget budget } => children.WriteAsync(budget),
            Step.Apply { Object: V1NetworkPolicy policy } => children.WriteAsync(policy),
            Step.Apply { Object: PodMonitor monitor } => children.WriteAsync(monitor),
            Step.Apply { Object: ManagedCertificate certificate } => children.WriteAsync(certificate),
            Step.Apply { Object: V1Pod pod } => CreateAsync(pod),
            Step.Apply apply => throw Unsupported(step, apply.Object),
            Step.ScaleStatefulSet scale => children.ScaleAsync(scale),
            Step.PatchMetadata { Kind: V1Secret.KubeKind } inherit => InheritAsync<V1Secret>(inherit),
            Step.PatchMetadata { Kind: V1Pod.KubeKind } inherit => InheritAsync<V1Pod>(inherit),
            Step.PatchMetadata inherit => InheritAsync<V1PersistentVolumeClaim>(inherit),
            Step.Adopt { Child: V1StatefulSet set } => AdoptAsync(set),
            Step.Adopt { Child: V1Service service } => AdoptAsync(service),
            Step.Adopt { Child: V1PodDisruptionBudget budget } => AdoptAsync(budget),
            Step.Adopt { Child: V1NetworkPolicy policy } => AdoptAsync(policy),
            Step.Adopt { Child: V1Secret secret } => AdoptAsync(secret),
            Step.Adopt { Child: ManagedCertificate certificate } => AdoptAsync(certificate),
            Step.Adopt adopt => throw Unsupported(step, adopt.Child),
            Step.DeletePod delete => writer.DeleteAsync<V1Pod>(delete.Pod, delete.Uid, grace: delete.Force ? 0 : null),
            Step.DeleteStatefulSet delete => writer.DeleteAsync<V1StatefulSet>(delete.Member.ToString(), delete.Uid),
            Step.Delete { Child: V1NetworkPolicy policy } => DeleteAsync(policy),
            Step.Delete { Child: V1StatefulSet set } => DeleteAsync(set),
            Step.Delete { Child: V1Pod pod } => DeleteAsync(pod),
            Step.Delete { Child: V1Service service } => DeleteAsync(service),
            Step.Delete { Child: V1PodDisruptionBudget budget } => DeleteAsync(budget),
            Step.Delete { Child: PodMonitor monitor } => DeleteAsync(monitor),
            Step.Delete delete => throw Unsupported(step, delete.Child),
        };

    /// <summary>Kubernetes models are not a closed hierarchy, so the compiler cannot check the kinds.</summary>
    static InvalidOperationException Unsupported(Step step, IKubernetesObject child) =>
        new($"{step.GetType().Name} does not support {child.GetType().Name}");

    async Task<ReconcileError?> CreateAsync(V1Pod pod) => ObjectWriter.IgnoreOutdated(await writer.CreateAsync(pod));

    async Task<ReconcileError?> ApplyAsync(V1StatefulSet set) =>
        await CheckClaimsAsync(set) ?? await children.WriteAsync(set);

    /// <summary>
    /// Checks that existing PVCs belong to this cluster before a StatefulSet is created. A StatefulSet uses any PVC
    /// with the expected name, even one that contains another application's data.
    /// </summary>
    async Task<ReconcileError?> CheckClaimsAsync(V1StatefulSet set)
    {
        if (
            caches.StatefulSets.Get(writer.Key(set.Name())) is not null
            || MemberName.Parse(view.Name, set.Name()) is not { } member
        )
            return null;
        // Before the first member starts, check the PVCs of all members. If only the first member's PVC had been lost,
        // that member would bootstrap a new cluster while the other PVCs still contain data.
        var others = view is { IsBootstrapped: false, Status.InPlaceRestore: null } ? view.Spec.Replicas : 0;
        var members = Enumerable.Range(1, others).Select(number => new MemberName(view.Name, number));
        foreach (var needed in members.Prepend(member).Distinct())
        {
            var (claim, error) = await writer.GetAsync<V1PersistentVolumeClaim>(needed.Claim);
            if (claim is not null && !Labels.MatchCluster(claim.Metadata, view.Name))
                return new ResourceConflictError(claim.Kind, needed.Claim, "delete the PVC if its data is not needed");
            if (error is { NotFound: false })
                return error;
        }

        return null;
    }

    Task<ReconcileError?> DeleteAsync<T>(T child)
        where T : IMetadata<V1ObjectMeta> => writer.DeleteAsync<T>(child.Name(), child.Uid());

    async Task<ReconcileError?> InheritAsync<T>(Step.PatchMetadata inherit)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        var metadata = new Fields
        {
            ["uid"] = inherit.Uid,
            ["labels"] = inherit.Labels,
            ["annotations"] = inherit.Annotations,
        };
        var error = await writer.PatchAsync<T>(inherit.Name, new Fields { ["metadata"] = metadata });
        if (error is not null || !inherit.IsDrift)
            return error;
        drift.Report(view, inherit.Kind, inherit.Name, inherit.Labels.Keys.Select(one => $"metadata.labels.{one}"));
        return drift.Count(view, inherit.Kind, inherit.Name, inherit.Identity());
    }

    async Task<ReconcileError?> AdoptAsync<T>(T child)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        var metadata = new Fields
        {
            ["uid"] = child.Uid(),
            ["resourceVersion"] = child.ResourceVersion(),
            ["ownerReferences"] = new[] { Labels.Owner(view.Cluster) },
        };
        var error = await writer.CheckOwnerAsync()
            ?? await writer.PatchAsync<T>(child.Name(), new Fields { ["metadata"] = metadata });
        if (error is null)
            drift.Report(view, child.Kind, child.Name(), ["metadata.ownerReferences"]);
        return error;
    }
}
