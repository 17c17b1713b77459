using System.Net;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Errors;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;
using Operator.Core.Restore;
using Operator.Core.Workload;

namespace Operator.Controller.Executors;

/// <summary>Checks with a server-side dry run that a replacement pod or PVC would be admitted, before a member is
/// stopped. The next observation includes the verdict.</summary>
sealed class DryRunExecutor(KubeApi api, Caches caches)
{
    /// <summary>An operator that may not list quotas goes by the dry run alone.</summary>
    public async Task<ReconcileError?> ExecuteAsync(ClusterView view, TryPod attempt, CancellationToken cancellation)
    {
        var error = await api.DryRunAsync(attempt.Pod, cancellation);
        var quotas = await api.ListAsync<V1ResourceQuota>(view.Namespace, labels: null, fields: null, cancellation);
        var ranges = await api.ListAsync<V1LimitRange>(view.Namespace, labels: null, fields: null, cancellation);
        if ((quotas.Error ?? ranges.Error) is { Status: not HttpStatusCode.Forbidden } unread)
            return unread;
        var limiting = quotas.Value?.Items ?? [];
        var shortfall = PodQuota.Shortfall(attempt.Admitted, attempt.Old, limiting, ranges.Value?.Items ?? []);
        var kept = $"pod {attempt.Old.Name()} is not restarted, because its successor would be rejected";
        // The dry run counts the old pod against the quota too, so PodQuota decides about quotas.
        Decision.Decline? refusal =
            error is { ExceedsQuota: false }
                ? new(Reason.PodRejected, $"{kept} ({PodHealth.ResourceAdvice(attempt.Pod.Spec)}): {error.Detail}")
            : shortfall is not null ? new(Reason.QuotaExceeded, $"{kept}: {shortfall}")
            : null;
        caches.Trials[ObjectKey.Of(view.Cluster)] = new PodDryRun(attempt.Template, refusal, view.ObservedAt)
        {
            Replaces = limiting.Count > 0 ? attempt.Old.Uid() : null,
        };
        return null;
    }

    public async Task<ReconcileError?> ExecuteAsync(ClusterView view, TryVolume attempt, CancellationToken cancellation)
    {
        if (await api.DryRunAsync(attempt.Claim, cancellation) is { } error)
            return new WrappedError(
                $"Kubernetes rejects the additional PVC {attempt.Claim.Name()}, so no member is stopped",
                error
            );
        caches.AcceptedVolumes[ObjectKey.Of(view.Cluster)] = view.ObservedAt;
        return null;
    }
}
