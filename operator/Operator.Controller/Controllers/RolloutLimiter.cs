using Operator.Controller.KubernetesApi;

namespace Operator.Controller.Controllers;

/// <summary>
/// Limits how many clusters are updated at once after an operator upgrade. Each rollout needs a slot, and the slots are
/// kept only in memory. After an operator restart, rollouts in progress continue, and up to
/// <paramref name="maxClusters"/> new rollouts may start.
/// </summary>
/// <remarks>
/// An overdue rollout no longer counts against the limit, because a tenant could keep its members unready indefinitely.
/// However, a bad image can also make a rollout overdue. If a rollout is overdue before any has succeeded, further
/// rollouts therefore start one at a time.
/// </remarks>
/// <param name="maxClusters">The maximum number of concurrent rollouts.</param>
sealed class RolloutLimiter(int maxClusters, TimeProvider time)
{
    /// <summary>
    /// The time after which a rollout is overdue. Updating three members normally takes a minute or two.
    /// </summary>
    static readonly TimeSpan OverdueAfter = TimeSpan.FromMinutes(5);

    /// <summary>
    /// The time after which a slot expires. A rollout that has not started by then must wait for a new slot.
    /// </summary>
    static readonly TimeSpan SlotTimeout = TimeSpan.FromHours(1);

    readonly Lock gate = new();

    /// <summary>
    /// The timestamp at which each slot was granted. Timestamps are monotonic, so changes to the wall clock do not
    /// affect them.
    /// </summary>
    readonly Dictionary<ObjectKey, long> slots = [];
    bool hasSucceeded;

    public bool HasSlot(ObjectKey key)
    {
        lock (gate)
            return slots.ContainsKey(key);
    }

    /// <summary>Records the rollout state of a cluster, and grants it a slot if one is available.</summary>
    /// <param name="isWaiting">Whether the cluster is waiting for a slot.</param>
    /// <param name="isDone">Whether the cluster is fully up to date.</param>
    /// <returns><c>true</c> if this call granted a slot.</returns>
    public bool Update(ObjectKey key, bool isWaiting, bool isDone)
    {
        lock (gate)
        {
            var now = time.GetTimestamp();
            foreach (var (old, _) in slots.Where(slot => time.GetElapsedTime(slot.Value, now) >= SlotTimeout).ToList())
                slots.Remove(old);
            if (isDone)
                hasSucceeded |= slots.Remove(key);
            if (!isWaiting || slots.ContainsKey(key))
                return false;
            var inTime = slots
                .Where(slot => time.GetElapsedTime(slot.Value, now) < OverdueAfter)
                .Select(slot => slot.Key)
                .ToList();
            var limit = hasSucceeded || inTime.Count == slots.Count ? maxClusters : 1;
            if (inTime.Count >= limit && !TryPreempt(key.Namespace, inTime))
                return false;
            slots.Add(key, now);
            return true;
        }
    }

    /// <summary>
    /// Takes a slot from a namespace that holds several, so that a namespace with no slot can start a rollout.
    /// Otherwise, rollouts that never finish could block other namespaces. A rollout that has already started continues
    /// even if it loses its slot.
    /// </summary>
    bool TryPreempt(string @namespace, List<ObjectKey> inTime)
    {
        if (slots.Keys.Any(key => key.Namespace == @namespace))
            return false;
        var limit = inTime.MaxBy(key => (CountOf(key.Namespace), slots[key]));
        return CountOf(limit.Namespace) > 1 && slots.Remove(limit);

        int CountOf(string name) => slots.Keys.Count(key => key.Namespace == name);
    }

    public void Forget(ObjectKey key)
    {
        lock (gate)
            slots.Remove(key);
    }
}
