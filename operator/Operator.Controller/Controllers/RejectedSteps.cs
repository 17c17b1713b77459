using System.Collections.Concurrent;
using Operator.Api;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;

namespace Operator.Controller.Controllers;

/// <summary>Remembers the rejected steps of each cluster, so that the planner continues without them.</summary>
sealed class RejectedSteps
{
    /// <summary>What is still wanted is tried again long before. The rest was taken back by somebody.</summary>
    static readonly TimeSpan Forgotten = TimeSpan.FromMinutes(10);

    readonly ConcurrentDictionary<ObjectKey, IReadOnlyDictionary<string, RefusedStep>> steps = new();

    public Dictionary<string, RefusedStep> Recent(ObjectKey key, DateTime now) =>
        Of(key).Where(pair => now - pair.Value.At < Forgotten).ToDictionary(StringComparer.Ordinal);

    IReadOnlyDictionary<string, RefusedStep> Of(ObjectKey key) =>
        steps.GetValueOrDefault(key) ?? new Dictionary<string, RefusedStep>();

    public void Add(ObjectKey key, Step step, Reason reason, string why, DateTime now)
    {
        var known = Recent(key, now);
        var since = known.GetValueOrDefault(step.Identity()) is { } before && before.Why == why ? before.Since : now;
        known[step.Identity()] = new RefusedStep(reason, why, since, now);
        steps[key] = known;
    }

    public void Remove(ObjectKey key, Step step)
    {
        var left = Of(key).Where(pair => pair.Key != step.Identity()).ToDictionary(StringComparer.Ordinal);
        if (left.Count > 0)
            steps[key] = left;
        else
            Forget(key);
    }

    public void Forget(ObjectKey key) => steps.TryRemove(key, out _);
}
