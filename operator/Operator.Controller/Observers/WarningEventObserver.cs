using System.Collections.Concurrent;
using k8s.Models;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;

namespace Operator.Controller.Observers;

/// <summary>Queries the warning events of the objects that a member waits for, and caches them while it
/// waits.</summary>
/// <remarks>Events are too numerous to watch. They only add detail to status, so a failed query is ignored.</remarks>
sealed class WarningEventObserver(KubeApi api)
{
    sealed record Wait(DateTime Since, DateTime? QueriedAt, IReadOnlyList<WarningEvent> Said);

    /// <summary>By cluster and by the uid of what it waits for, with the generation of a StatefulSet.</summary>
    readonly ConcurrentDictionary<ObjectKey, IReadOnlyDictionary<string, Wait>> waits = new();

    public async Task<IReadOnlyList<WarningEvent>> OfAsync(ClusterView view, CancellationToken cancellation)
    {
        var key = ObjectKey.Of(view.Cluster);
        var (before, now) = (waits.GetValueOrDefault(key), new Dictionary<string, Wait>(StringComparer.Ordinal));
        // After a restart, waiting before the first query would drop the cause from status and clear Stalled.
        var isResuming =
            before is null && view.Status.Members?.Any(one => one.State == nameof(MemberState.Failed)) == true;
        foreach (var uid in Subjects(view).OfType<string>())
        {
            var set = view.StatefulSets.FirstOrDefault(set => set.Metadata.Uid == uid)?.Metadata;
            // With another template it waits anew.
            var waiting = $"{uid} {set?.Generation}";
            var wait = before?.GetValueOrDefault(waiting) ?? new Wait(view.ObservedAt, QueriedAt: null, []);
            now[waiting] =
                isResuming || WarningEvent.IsDue(wait.Since, wait.QueriedAt, view.ObservedAt)
                    ? wait with
                    {
                        QueriedAt = view.ObservedAt,
                        Said = await QueryAsync(view.Namespace, uid, set?.Name, cancellation) ?? wait.Said,
                    }
                    : wait;
        }

        if (now.Count == 0)
            waits.TryRemove(key, out _);
        else
            waits[key] = now;
        return [.. now.Values.SelectMany(wait => wait.Said)];
    }

    public void Forget(ObjectKey cluster) => waits.TryRemove(cluster, out _);

    static IEnumerable<string?> Subjects(ClusterView view) =>
        from set in view.StatefulSets
        let member = MemberName.Parse(view.Name, set.Name())
        where member is not null
        let pod = view.Pods.FirstOrDefault(pod => pod.Name() == member!.Value.Pod)
        let claim = view.Claims.FirstOrDefault(claim => claim.Name() == member!.Value.Claim)
        select WarningEvent.Subject(member!.Value, set, pod, claim);

    /// <param name="set">The name of a StatefulSet that has the uid: what was said before it was changed is past. Null
    /// for all else, which is made anew instead.</param>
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

    /// <summary>When this operator last changed it. Caches do not keep that.</summary>
    async Task<DateTime?> ChangedAtAsync(ObjectKey set, CancellationToken cancellation)
    {
        var there = await api.GetAsync<V1StatefulSet>(set, cancellation);
        return there
            .Value?.Metadata.ManagedFields?.Where(fields => fields.Manager == Names.FieldManager)
            .Max(fields => fields.Time);
    }
}
