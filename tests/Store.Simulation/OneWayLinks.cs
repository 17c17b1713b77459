using Google.Protobuf;
using Store.Raft;
using Store.Raft.Messages;

namespace Store.Simulation;

/// <summary>
/// Injects a single asymmetric network fault for the whole fault period, in one run out of twenty. Once the cluster has
/// settled, every connected member must commit writes, and no member may force an election.
/// </summary>
sealed class OneWayLinks(World world)
{
    const long SettleMicroseconds = 8_000_000;
    const long MaxCommitMicroseconds = 1_000_000;
    const long AdmissionRetryMicroseconds = 1_000;

    /// <summary>The members that lose messages and are therefore not required to serve requests.</summary>
    readonly HashSet<NodeId> impaired = [];
    readonly HashSet<(NodeId From, NodeId To)> blockedDials = [];
    int? elections;

    enum Kind
    {
        SendsNothing,
        ReceivesNothing,
        OneLink,
        InboundConnectionsBlocked,
        OutboundConnectionsBlocked,
    }

    public bool IsActive { get; } = world.Options.Seed % 20 == 18 && world.Options.Faults.HasFlag(Fault.OneWay);

    public void Start()
    {
        if (IsActive)
            world.Schedule.After(world.Random.Next(2) == 0 ? 0 : world.Random.Next(2_000_000, 4_000_000), InjectFault);
    }

    /// <summary>
    /// Returns <c>true</c> if the injected bug drops the message. Without the bug, no message is lost, because a member
    /// that cannot connect to a peer uses the connection that the peer opened.
    /// </summary>
    public bool Drops(Message message) =>
        world.Options.Bug == Bug.OnlyResponsesInReverse
        && world.IsFaultyPeriod
        && blockedDials.Contains((message.From, message.To))
        && message
            is not (
                Message.AppendAccepted
                or Message.AppendRejected
                or Message.HeartbeatReply
                or Message.PreVoteReply
                or Message.VoteReply
            );

    void InjectFault()
    {
        var members = world.UpMembers.ToArray();
        world.Random.Shuffle(members);
        var leader = world.Random.Next(2) == 0 ? members.FirstOrDefault(member => member.Replica.IsLeader) : null;
        var victim = (leader ?? members[0]).Id;
        var others = members.Select(member => member.Id).Where(id => id != victim).ToList();
        var kind = (Kind)(world.Options.Seed / 20 % Enum.GetValues<Kind>().Length);
        var isOutbound =
            kind is Kind.SendsNothing or Kind.OutboundConnectionsBlocked
            || (kind == Kind.OneLink && world.Random.Next(2) == 0);
        foreach (var other in kind == Kind.OneLink ? others[..1] : others)
        {
            var link = isOutbound ? (victim, other) : (other, victim);
            if (kind is Kind.InboundConnectionsBlocked or Kind.OutboundConnectionsBlocked)
            {
                blockedDials.Add(link);
                continue;
            }
            world.Network.Cut(link);
            impaired.UnionWith(kind == Kind.OneLink ? [victim, other] : [victim]);
        }
        world.Schedule.After(SettleMicroseconds, () => Probe($"{kind} at {victim}"));
    }

    void Probe(string fault)
    {
        elections ??= world.Leaders.Count;
        var writes = world.UpMembers.Where(member => !impaired.Contains(member.Id)).Select(Write).ToList();
        world.Schedule.After(MaxCommitMicroseconds, () =>
        {
            if (!world.IsFaultyPeriod)
                return;
            if (world.Leaders.Count != elections)
                throw new SimulationFailureException($"elections continue under the fault {fault}");
            foreach (var (member, request) in writes)
            {
                if (world.Committed.IndexOf(request) is not { } index || member.Replica.Status.Applied < index)
                    throw new SimulationFailureException(
                        $"under the fault {fault}, {member.Id} did not apply a write in time"
                    );
            }
            Probe(fault);
        });
    }

    (SimMember Member, ulong Request) Write(SimMember member)
    {
        var id = world.History.NewRequestId();
        ProposeWhenAdmitted(member, id);
        return (member, id);
    }

    /// <summary>
    /// Waits until the member can accept another pending proposal, as the server's flow control does. The wait counts
    /// toward the write's deadline.
    /// </summary>
    void ProposeWhenAdmitted(SimMember member, ulong id)
    {
        if (MemoryCheck.IsFull(member.Replica, world.Options))
        {
            member.RunAfter(AdmissionRetryMicroseconds, () => ProposeWhenAdmitted(member, id));
            return;
        }
        member.Propose(
            new()
            {
                RequestId = id,
                Put = new() { Key = ByteString.CopyFromUtf8("probe") },
            }
        );
    }
}
