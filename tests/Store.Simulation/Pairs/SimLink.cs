namespace Store.Simulation;

/// <summary>
/// Carries the calls between two clusters. Messages are delayed or lost, and outages block one direction or both.
/// Requests that change the source are also duplicated, or arrive long after the caller has given up.
/// </summary>
sealed class SimLink(ClusterPair pair)
{
    const int MaxLateMicroseconds = 15_000_000;

    readonly HashSet<World> unreachable = [];

    /// <summary>The late requests that wait for the next fence, when they can do the most harm.</summary>
    readonly List<Action> held = [];
    double loss;
    int maxDelayMicroseconds = 5_000;

    /// <summary>The number of late requests that have not arrived yet.</summary>
    public int LateRequests { get; private set; }

    bool IsFaulty => pair.IsFaultyPeriod && pair.Options.Faults.HasFlag(Fault.Network);

    Random Random => pair.Random;

    public void Start() => pair.Schedule.After(Random.Next(200_000, 4_000_000), Change);

    public void Heal()
    {
        unreachable.Clear();
        (loss, maxDelayMicroseconds) = (0, 5_000);
    }

    public void Send(World to, Action deliver)
    {
        if (Random.NextDouble() >= loss && !unreachable.Contains(to))
            pair.Schedule.After(Random.Next(100, maxDelayMicroseconds), deliver);
    }

    public void SendWrite(World to, Action deliver)
    {
        var choice = IsFaulty ? Random.Next(10) : -1;
        if (choice != 0)
            Send(to, deliver);
        for (var copies = choice is >= 0 and < 6 ? Random.Next(1, 4) : 0; copies > 0; copies--)
        {
            if (Random.Next(2) == 0)
                held.Add(deliver);
            else
                SendLate(deliver, Random.Next(MaxLateMicroseconds));
        }
    }

    /// <summary>Delivers about half of the held requests.</summary>
    public void OnFenced()
    {
        foreach (var deliver in held.FindAll(_ => Random.Next(2) == 0))
        {
            held.Remove(deliver);
            SendLate(deliver, maxMicroseconds: 10_000);
        }
    }

    void SendLate(Action deliver, int maxMicroseconds)
    {
        LateRequests++;
        pair.Schedule.After(Random.Next(maxMicroseconds), () =>
        {
            LateRequests--;
            deliver();
        });
    }

    void Change()
    {
        Heal();
        if (!IsFaulty)
            return;
        switch (Random.Next(10))
        {
            case 0:
                unreachable.UnionWith(pair.Clusters);
                break;
            case 1:
                unreachable.Add(pair.Clusters[Random.Next(2)]);
                break;
            case 2 or 3:
                (loss, maxDelayMicroseconds) = (Random.NextDouble() * 0.2, Random.Next(1_000, 200_000));
                break;
        }
        Start();
    }
}
