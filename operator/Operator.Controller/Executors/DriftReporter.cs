using System.Collections.Concurrent;
using Operator.Api;
using Operator.Controller.Errors;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;

namespace Operator.Controller.Executors;

/// <summary>Reports corrected drift, and detects a fight with another controller over an object.</summary>
sealed class DriftReporter(EventRecorder events)
{
    /// <summary>This many identical corrections in a row, each within <see cref="Window"/>, are a loop.</summary>
    const int MaxRepeats = 5;

    static readonly TimeSpan Window = TimeSpan.FromMinutes(1);

    readonly ConcurrentDictionary<(string Kind, ObjectKey Key), (string Found, int Count, DateTime At)> repeats = new();

    public void Report(ClusterView view, string kind, string name, IEnumerable<string> fields) =>
        events.Record(view.Cluster, Reason.DriftCorrected, $"{kind} {name}: restored {string.Join(", ", fields)}");

    /// <summary>Counts a write. A loop is an error, so that it is reported and retried with backoff.</summary>
    /// <param name="found">Identifies the change that the write corrected.</param>
    public DriftLoopError? Count(ClusterView view, string kind, string name, string found)
    {
        foreach (var old in repeats.Where(entry => view.ObservedAt - entry.Value.At > Window))
            repeats.TryRemove(old);
        var key = (kind, new ObjectKey(view.Namespace, name));
        var count = repeats.TryGetValue(key, out var last) && last.Found == found ? last.Count + 1 : 1;
        repeats[key] = (found, count, view.ObservedAt);
        return count < MaxRepeats ? null : new DriftLoopError(kind, name);
    }
}
