using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Operator.Core;

namespace Operator.Controller;

/// <summary>Writes rendered child objects of every kind, and records what the API server stored
/// (<see cref="Drift"/>). All calls return null, or what went wrong.</summary>
sealed class ChildWriter(KubeApi api, EventRecorder events)
{
    /// <summary>Controllers update the status of these objects at any time.</summary>
    const int Attempts = 5;

    /// <summary>This many identical corrections in a row, each within <see cref="Window"/>, are a loop.</summary>
    const int RepeatsMost = 5;

    static readonly TimeSpan Window = TimeSpan.FromMinutes(1);

    readonly ObjectWriter writer = new(api);
    readonly ConcurrentDictionary<(string Kind, ObjectKey Key), (string Found, int Count, DateTime At)> repeats = new();

    /// <param name="cache">Null for a kind that is not watched.</param>
    public async Task<string?> WriteAsync<T>(
        ClusterView view,
        T rendered,
        ObjectCache<T>? cache,
        CancellationToken cancellation
    )
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        var key = ObjectWriter.Key(view, rendered.Metadata.Name);
        for (var attempt = 1; ; attempt++)
        {
            var (live, unread) = await api.GetAsync<T>(key, cancellation);
            if (unread is { NotFound: false })
                return unread.ToString();
            if (live is not null && !ObjectWriter.IsOurs(view, live, rendered))
                return ObjectWriter.Taken(rendered);
            // It was rendered as a new one. The next reconcile finds it, and continues from its ticket and template.
            var isUnseen = live is V1StatefulSet && view.StatefulSets.All(set => set.Uid() != live.Uid());
            var (stored, error) =
                live is null ? await api.ApplyAsync(rendered, cancellation)
                : isUnseen ? await api.MergePatchAsync<T>(key, Fields.Labels(live, rendered), cancellation)
                : await api.MergePatchAsync<T>(key, Patch(view, live, rendered), cancellation);
            if (error is { Conflict: true } && attempt < Attempts)
                continue;
            if (stored is null)
                return error!.ToString();
            cache?.Upsert(stored);
            if (live is not null && Drift.IsOn(live) && Drift.Fields(live, stored) is [_, ..] fields)
                Report(view, rendered.Kind, key.Name, fields);
            var (recorded, unrecorded) = isUnseen
                ? (ApiResult<T>)stored
                : await RecordAsync(stored, cache, cancellation);
            if (recorded is null || live is null)
                return ObjectWriter.Words(unrecorded);
            return Loop(view, rendered.Kind, key.Name, Drift.IsOn(recorded) ? "unstable" : Drift.Checksum(live));
        }
    }

    /// <summary>Stops or starts a member. The rest of its StatefulSet stays as it is, including any drift.</summary>
    public Task<string?> ScaleAsync(
        ClusterView view,
        Step.ScaleStatefulSet scale,
        ObjectCache<V1StatefulSet> cache,
        CancellationToken cancellation
    )
    {
        var set = KubernetesJson.Deserialize<V1StatefulSet>(
            KubernetesJson.Serialize(view.StatefulSets.First(set => set.Uid() == scale.Uid))
        );
        var hasDrifted = Drift.IsOn(set);
        if (hasDrifted && !view.Spec.Suspend)
            Report(view, V1StatefulSet.KubeKind, set.Name(), ["spec.replicas"]);
        set.Spec.Replicas = scale.Replicas;
        var checksum = hasDrifted ? set.GetAnnotation(Annotations.Checksum) : Drift.Checksum(set);
        var patch = Fields.Annotation(scale.Uid, Annotations.Checksum, checksum);
        patch["spec"] = new Fields { ["replicas"] = scale.Replicas };
        return writer.PatchAsync(ObjectWriter.Key(view, set.Name()), patch, cache, cancellation);
    }

    public void Report(ClusterView view, string kind, string name, IEnumerable<string> fields) =>
        events.Record(view.Cluster, Reason.DriftCorrected, $"{kind} {name}: restored {string.Join(", ", fields)}");

    /// <summary>The resource version keeps a concurrent change out of the checksum.</summary>
    static Fields Patch(ClusterView view, IKubernetesObject<V1ObjectMeta> live, IKubernetesObject<V1ObjectMeta> wanted)
    {
        var patch = Drift.Patch(live, wanted);
        var metadata = patch["metadata"] ??= new JsonObject();
        var annotations = metadata["annotations"] ??= new JsonObject();
        metadata["resourceVersion"] = live.Metadata.ResourceVersion;
        annotations[Annotations.Checksum] = wanted.GetAnnotation(Annotations.Checksum);
        if (live is V1StatefulSet set)
        {
            var pod = view.Pods.FirstOrDefault(pod => pod.Name() == $"{set.Name()}-0");
            annotations[Annotations.AcceptedRevisions] = PodRevision.AcceptedNext(set, pod);
        }

        return new Fields(patch.Select(field => KeyValuePair.Create(field.Key, (object?)field.Value)));
    }

    async Task<ApiResult<T>> RecordAsync<T>(T stored, ObjectCache<T>? cache, CancellationToken cancellation)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        if (!Drift.IsOn(stored))
            return stored;
        var checksum = Fields.Annotation(stored.Uid(), Annotations.Checksum, Drift.Checksum(stored));
        var answer = await api.MergePatchAsync<T>(ObjectCache<T>.KeyOf(stored), checksum, cancellation);
        if (answer.Value is { } recorded)
            cache?.Upsert(recorded);
        return answer;
    }

    /// <summary>Counts a write. A loop with another controller is an error, so that it is reported and retried with
    /// backoff.</summary>
    /// <param name="found">Identifies the change that the write corrected.</param>
    public string? Loop(ClusterView view, string kind, string name, string found)
    {
        foreach (var old in repeats.Where(entry => view.ObservedAt - entry.Value.At > Window))
            repeats.TryRemove(old);
        var key = (kind, ObjectWriter.Key(view, name));
        var count = repeats.TryGetValue(key, out var last) && last.Found == found ? last.Count + 1 : 1;
        repeats[key] = (found, count, view.ObservedAt);
        return count < RepeatsMost
            ? null
            : $"a controller or webhook changes {kind} {name} again after every correction; exclude the object from it";
    }
}
