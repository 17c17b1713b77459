using System.Collections.Concurrent;
using Operator.Api;
using Operator.Controller.Errors;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;

namespace Operator.Controller.Executors;

/// <summary>
/// Reports corrected drift, and detects when another controller keeps reverting the operator's changes to an object.
/// </summary>
sealed class DriftReporter(EventRecorder events)
{
    /// <summary>
    /// The number of consecutive identical corrections that indicates a loop. Each correction must occur within
    /// <see cref="Window"/> of the previous correction.
    /// </summary>
    const int MaxRepeats = 5;

    static readonly TimeSpan Window = TimeSpan.FromMinutes(1);

    readonly ConcurrentDictionary<(string Kind, ObjectKey Key), (string Found, int Count, DateTime At)> repeats = new();

    public void Report(ClusterView view, string kind, string name, IEnumerable<string> fields) =>
        events.Record(view.Cluster, Reason.DriftCorrected, $"{kind} {name}: restored {string.Join(", ", fields)}");

    /// <summary>
    /// Records a drift correction. Returns an error if the correction is part of a loop, so that the reconcile reports
    /// the loop and retries with backoff.
    /// </summary>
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
