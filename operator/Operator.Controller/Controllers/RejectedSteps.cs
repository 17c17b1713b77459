using System.Collections.Concurrent;
using Operator.Api;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;

namespace Operator.Controller.Controllers;

/// <summary>Tracks the rejected steps of each cluster, so that the planner can continue without them.</summary>
sealed class RejectedSteps
{
    /// <summary>
    /// The time after which a recorded rejection expires. A step that is still needed is retried much sooner, so an
    /// older rejection must belong to a change that was reverted.
    /// </summary>
    static readonly TimeSpan Expiry = TimeSpan.FromMinutes(10);

    readonly ConcurrentDictionary<ObjectKey, IReadOnlyDictionary<string, RejectedStep>> steps = new();

    public Dictionary<string, RejectedStep> Recent(ObjectKey key, DateTime now) =>
        Get(key).Where(pair => now - pair.Value.At < Expiry).ToDictionary(StringComparer.Ordinal);

    IReadOnlyDictionary<string, RejectedStep> Get(ObjectKey key) =>
        steps.GetValueOrDefault(key) ?? new Dictionary<string, RejectedStep>();

    public void Add(ObjectKey key, Step step, Reason reason, string message, DateTime now)
    {
        var known = Recent(key, now);
        var since =
            known.GetValueOrDefault(step.Identity()) is { } before && before.Message == message ? before.Since : now;
        known[step.Identity()] = new RejectedStep(reason, message, since, now);
        steps[key] = known;
    }

    public void Remove(ObjectKey key, Step step)
    {
        var left = Get(key).Where(pair => pair.Key != step.Identity()).ToDictionary(StringComparer.Ordinal);
        if (left.Count > 0)
            steps[key] = left;
        else
            Forget(key);
    }

    public void Forget(ObjectKey key) => steps.TryRemove(key, out _);
}
