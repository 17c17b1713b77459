using Operator.Controller.KubernetesApi;

namespace Operator.Controller.Controllers;

/// <summary>Limits how many clusters are updated at once after an operator upgrade. The slots are held in memory: after
/// a restart, rollouts in progress continue, and as many more may start.</summary>
/// <remarks>A late rollout frees its slot, because its tenant may keep its members unready forever. It may also be late
/// because the new image is bad, so until one rollout has succeeded, only one more starts at a time.</remarks>
/// <param name="maxClusters">That are updated at a time.</param>
sealed class RolloutLimiter(int maxClusters, TimeProvider time)
{
    /// <summary>Three members take a minute or two.</summary>
    static readonly TimeSpan LateAfter = TimeSpan.FromMinutes(5);

    /// <summary>Then it has to wait for another turn, if nothing of it has begun.</summary>
    static readonly TimeSpan SlotTimeout = TimeSpan.FromHours(1);

    readonly Lock gate = new();

    /// <summary>Timestamps: the wall clock may be set meanwhile.</summary>
    readonly Dictionary<ObjectKey, long> slots = [];
    bool isProven;

    public bool Has(ObjectKey key)
    {
        lock (gate)
            return slots.ContainsKey(key);
    }

    /// <param name="waits">It would be updated if it had a turn.</param>
    /// <param name="isDone">Nothing of it is to be updated.</param>
    /// <returns>Whether it has just got one.</returns>
    public bool Saw(ObjectKey key, bool waits, bool isDone)
    {
        lock (gate)
        {
            var now = time.GetTimestamp();
            foreach (var (old, _) in slots.Where(slot => time.GetElapsedTime(slot.Value, now) >= SlotTimeout).ToList())
                slots.Remove(old);
            if (isDone)
                isProven |= slots.Remove(key);
            if (!waits || slots.ContainsKey(key))
                return false;
            var inTime = slots
                .Where(slot => time.GetElapsedTime(slot.Value, now) < LateAfter)
                .Select(slot => slot.Key)
                .ToList();
            var most = isProven || inTime.Count == slots.Count ? maxClusters : 1;
            if (inTime.Count >= most && !TryPreempt(key.Namespace, inTime))
                return false;
            slots.Add(key, now);
            return true;
        }
    }

    /// <summary>The first of a namespace goes before the second of another one, whose clusters may never get done.
    /// Those that have begun go on all the same.</summary>
    bool TryPreempt(string @namespace, List<ObjectKey> inTime)
    {
        if (slots.Keys.Any(key => key.Namespace == @namespace))
            return false;
        var most = inTime.MaxBy(key => (CountOf(key.Namespace), slots[key]));
        return CountOf(most.Namespace) > 1 && slots.Remove(most);

        int CountOf(string its) => slots.Keys.Count(key => key.Namespace == its);
    }

    public void Forget(ObjectKey key)
    {
        lock (gate)
            slots.Remove(key);
    }
}
