using System.Net;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Errors;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;
using Operator.Core.Workload;

namespace Operator.Controller.Executors;

/// <summary>
/// Uses a server-side dry run to check that a replacement pod would be admitted before a member is stopped. The next
/// observation includes the result.
/// </summary>
sealed class DryRunExecutor(KubeApi api, Caches caches)
{
    /// <summary>
    /// Checks a replacement pod. If the operator has no permission to list quotas, only the dry run is used.
    /// </summary>
    public async Task<ReconcileError?> ExecuteAsync(ClusterView view, DryRunPod attempt, CancellationToken cancellation)
    {
        var error = await api.DryRunAsync(attempt.Pod, cancellation);
        var quotas = await api.ListAsync<V1ResourceQuota>(view.Namespace, labels: null, fields: null, cancellation);
        var ranges = await api.ListAsync<V1LimitRange>(view.Namespace, labels: null, fields: null, cancellation);
        if ((quotas.Error ?? ranges.Error) is { Status: not HttpStatusCode.Forbidden } readError)
            return readError;
        var limiting = quotas.Value?.Items ?? [];
        var shortfall = PodQuota.Shortfall(attempt.Admitted, attempt.OldPod, limiting, ranges.Value?.Items ?? []);
        var message = $"pod {attempt.OldPod.Name()} is not restarted, because its replacement would be rejected";
        // Ignore quota errors from the dry run, which also counts the old pod against the quota. PodQuota evaluates
        // quotas instead.
        Decision.Decline? rejection =
            error is { ExceedsQuota: false }
                ? new(Reason.PodRejected, $"{message} ({PodHealth.ResourceAdvice(attempt.Pod.Spec)}): {error.Detail}")
            : shortfall is not null ? new(Reason.QuotaExceeded, $"{message}: {shortfall}")
            : null;
        caches.PodDryRuns[ObjectKey.Of(view.Cluster)] = new PodDryRun(attempt.Template, rejection, view.ObservedAt)
        {
            ReplacedPodUid = limiting.Count > 0 ? attempt.OldPod.Uid() : null,
        };
        return null;
    }
}
