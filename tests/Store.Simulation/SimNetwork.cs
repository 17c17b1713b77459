using Store.Raft;
using Store.Raft.Messages;

namespace Store.Simulation;

/// <summary>
/// Delivers messages between members. Depending on the injected faults, messages are delayed, reordered, duplicated or
/// lost.
/// </summary>
sealed class SimNetwork(World world)
{
    readonly HashSet<(NodeId From, NodeId To)> cut = [];
    double loss;
    double duplication;

    /// <summary>The maximum message delay in microseconds.</summary>
    public long MaxDelayMicroseconds { get; set; } = 2_000;

    public void Degrade(Random random)
    {
        loss = random.NextDouble() * 0.2;
        duplication = random.NextDouble() * 0.1;
        MaxDelayMicroseconds = random.Next(1_000, 80_000);
    }

    public void Heal()
    {
        cut.Clear();
        (loss, duplication, MaxDelayMicroseconds) = (0, 0, 2_000);
    }

    /// <summary>Isolates the member in both directions and restores connectivity between all other members.</summary>
    public void Isolate(NodeId member)
    {
        cut.Clear();
        foreach (var other in world.Members)
        {
            cut.Add((member, other.Id));
            cut.Add((other.Id, member));
        }
    }

    /// <summary>Drops all messages in this direction until the network heals.</summary>
    public void Cut((NodeId From, NodeId To) link) => cut.Add(link);

    /// <summary>
    /// Splits the members into two groups. One partition in four drops messages in only one direction.
    /// </summary>
    public void Partition(IReadOnlyList<NodeId> members, Random random)
    {
        cut.Clear();
        var oneWay = random.Next(4) == 0;
        var side = members.Where(_ => random.Next(2) == 0).ToHashSet();
        foreach (var from in members)
        {
            foreach (var to in members)
            {
                if (side.Contains(from) && !side.Contains(to))
                    cut.Add((from, to));
                if (!oneWay && !side.Contains(from) && side.Contains(to))
                    cut.Add((from, to));
            }
        }
    }

    public void Send(Message message)
    {
        if (message is Message.HashRequest && world.Options.Bug == Bug.NeverCompare)
            return;
        if (world.Scenarios.Drops(message) || world.OneWayLinks.Drops(message))
            return;
        message = InjectBug(message);
        world.Nemesis.OnMessageSent(message);
        // Connections never duplicate messages, but Raft messages can arrive twice because the Raft core retransmits
        // them. Proposals are sent only once.
        var copies = message is not Message.Propose && world.Random.NextDouble() < duplication ? 2 : 1;
        if (message is Message.Propose && world.Options.Bug == Bug.ProposeTwice && world.Random.Next(4) == 0)
            copies = 2;
        for (var i = 0; i < copies; i++)
        {
            if (world.Random.NextDouble() < loss || cut.Contains((message.From, message.To)))
                Lose(message);
            else
                world.Schedule.After(Delay(), () => Deliver(message, () => world.Member(message.To)?.Receive(message)));
        }
    }

    public bool Reaches(NodeId from, NodeId to) => !cut.Contains((from, to));

    void Deliver(Message message, Action receive)
    {
        if (cut.Contains((message.From, message.To)) || world.Member(message.To) is not { IsUp: true })
            Lose(message);
        else
            receive();
    }

    void Lose(Message message)
    {
        if (world.Random.Next(3) == 0)
            world.Member(message.From)?.ReportUnreachable(message.To);
    }

    long Delay() => 100 + world.Random.NextInt64(MaxDelayMicroseconds);

    Message InjectBug(Message message) =>
        world.Options.Bug == Bug.AcknowledgeRejected && message is Message.AppendRejected rejected
            ? new Message.AppendAccepted(rejected.From, rejected.To, rejected.Term, rejected.Rejected)
            : message;
}
