using System.Collections.Concurrent;
using k8s.Models;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;

namespace Operator.Controller.Observers;

/// <summary>
/// Queries the warning events of the objects that a member is waiting for, and caches the events until the wait ends.
/// </summary>
/// <remarks>
/// Events are too numerous to watch. They only add detail to the status, so a failed query is ignored.
/// </remarks>
sealed class WarningEventObserver(KubeApi api)
{
    sealed record Wait(DateTime Since, DateTime? QueriedAt, IReadOnlyList<WarningEvent> Events);

    /// <summary>
    /// The cached events, by cluster and by the UID of the awaited object. For a StatefulSet, the key includes its
    /// generation.
    /// </summary>
    readonly ConcurrentDictionary<ObjectKey, IReadOnlyDictionary<string, Wait>> waits = new();

    public async Task<IReadOnlyList<WarningEvent>> ObserveAsync(ClusterView view, CancellationToken cancellation)
    {
        var key = ObjectKey.Of(view.Cluster);
        var before = waits.GetValueOrDefault(key);
        var now = new Dictionary<string, Wait>(StringComparer.Ordinal);
        // After an operator restart, query immediately. A delay would remove the cause from the status and clear the
        // Stalled condition.
        var isResuming =
            before is null && view.Status.Members?.Any(one => one.State == nameof(MemberState.Failed)) == true;
        foreach (var uid in Subjects(view).Concat(view.SeparateAgents.Select(agent => agent.Awaited)).OfType<string>())
        {
            var set = view.StatefulSets.FirstOrDefault(set => set.Metadata.Uid == uid)?.Metadata;
            // The key includes the StatefulSet's generation, so that a template change restarts the wait.
            var waiting = $"{uid} {set?.Generation}";
            var wait = before?.GetValueOrDefault(waiting) ?? new Wait(view.ObservedAt, QueriedAt: null, []);
            now[waiting] =
                isResuming || WarningEvent.IsDue(wait.Since, wait.QueriedAt, view.ObservedAt)
                    ? wait with
                    {
                        QueriedAt = view.ObservedAt,
                        Events = await QueryAsync(view.Namespace, uid, set?.Name, cancellation) ?? wait.Events,
                    }
                    : wait;
        }

        if (now.Count == 0)
            waits.TryRemove(key, out _);
        else
            waits[key] = now;
        return [.. now.Values.SelectMany(wait => wait.Events)];
    }

    public void Forget(ObjectKey cluster) => waits.TryRemove(cluster, out _);

    static IEnumerable<string?> Subjects(ClusterView view) =>
        from set in view.StatefulSets
        let member = MemberName.Parse(view.Name, set.Name())
        where member is not null
        let pod = view.Pods.FirstOrDefault(pod => pod.Name() == member!.Value.Pod)
        let claim = view.Claims.FirstOrDefault(claim => claim.Name() == member!.Value.Claim)
        select WarningEvent.Subject(member!.Value, set, pod, claim);

    /// <summary>Lists the warning events of an object.</summary>
    /// <param name="set">
    /// The name of the object if it is a StatefulSet. Events from before the StatefulSet's last change are ignored. The
    /// value is <c>null</c> for other kinds, which are recreated instead of changed.
    /// </param>
    async Task<IReadOnlyList<WarningEvent>?> QueryAsync(
        string @namespace,
        string uid,
        string? set,
        CancellationToken cancellation
    )
    {
        var since = set is null ? null : await ChangedAtAsync(new ObjectKey(@namespace, set), cancellation);
        var response = await api.ListAsync<Corev1Event>(
            @namespace,
            labels: null,
            fields: $"involvedObject.uid={uid},type=Warning",
            cancellation
        );
        return response
            .Value?.Items.Where(item => !((item.LastTimestamp ?? item.EventTime) < since))
            .Select(item => new WarningEvent(uid, item.Reason ?? "", item.Message ?? ""))
            .ToList();
    }

    /// <summary>
    /// Returns the time at which the operator last changed a StatefulSet. It queries the API server, because the caches
    /// drop managed fields.
    /// </summary>
    async Task<DateTime?> ChangedAtAsync(ObjectKey set, CancellationToken cancellation)
    {
        var response = await api.GetAsync<V1StatefulSet>(set, cancellation);
        return response
            .Value?.Metadata.ManagedFields?.Where(fields => fields.Manager == Names.FieldManager)
            .Max(fields => fields.Time);
    }
}
