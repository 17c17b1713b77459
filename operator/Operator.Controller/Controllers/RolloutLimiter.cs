using Operator.Core;

namespace Operator.Controller;

/// <summary>Whose turn it is to take up what a new operator brings (<see cref="RolloutThrottle"/>). It is forgotten with the
/// process: who has begun goes on, and as many more may begin.</summary>
/// <remarks>
/// A cluster that is not done in time is late. It goes on, and nobody waits for it, because its members may never get
/// ready by their tenant's wish. It can also be late because the new image is bad. So until one cluster is done, a late
/// one makes room for one other at a time.
/// </remarks>
/// <param name="clustersMost">That are updated at a time.</param>
sealed class RolloutLimiter(int clustersMost, TimeProvider time)
{
    /// <summary>Three members take a minute or two.</summary>
    static readonly TimeSpan LateAfter = TimeSpan.FromMinutes(5);

    /// <summary>Then it has to wait for another turn, if nothing of it has begun.</summary>
    static readonly TimeSpan TurnMost = TimeSpan.FromHours(1);

    readonly Lock gate = new();

    /// <summary>Timestamps: the wall clock may be set meanwhile.</summary>
    readonly Dictionary<ObjectKey, long> turns = [];
    bool isProven;

    public bool Has(ObjectKey key)
    {
        lock (gate)
            return turns.ContainsKey(key);
    }

    /// <param name="waits">It would be updated if it had a turn.</param>
    /// <param name="isDone">Nothing of it is to be updated.</param>
    /// <returns>Whether it has just got one.</returns>
    public bool Saw(ObjectKey key, bool waits, bool isDone)
    {
        lock (gate)
        {
            var now = time.GetTimestamp();
            foreach (var (old, _) in turns.Where(turn => time.GetElapsedTime(turn.Value, now) >= TurnMost).ToList())
                turns.Remove(old);
            if (isDone)
                isProven |= turns.Remove(key);
            if (!waits || turns.ContainsKey(key))
                return false;
            var inTime = turns
                .Where(turn => time.GetElapsedTime(turn.Value, now) < LateAfter)
                .Select(turn => turn.Key)
                .ToList();
            var most = isProven || inTime.Count == turns.Count ? clustersMost : 1;
            if (inTime.Count >= most && !TryMakeRoom(key.Namespace, inTime))
                return false;
            turns.Add(key, now);
            return true;
        }
    }

    /// <summary>The first of a namespace goes before the second of another one, whose clusters may never get done.
    /// Those that have begun go on all the same.</summary>
    bool TryMakeRoom(string @namespace, List<ObjectKey> inTime)
    {
        if (turns.Keys.Any(key => key.Namespace == @namespace))
            return false;
        var most = inTime.MaxBy(key => (CountOf(key.Namespace), turns[key]));
        return CountOf(most.Namespace) > 1 && turns.Remove(most);

        int CountOf(string its) => turns.Keys.Count(key => key.Namespace == its);
    }

    public void Forget(ObjectKey key)
    {
        lock (gate)
            turns.Remove(key);
    }
}
