using Google.Protobuf;
using Store.Protocol.Replicated;
using Store.State.Engine;

namespace Store.State.Slicing;

/// <summary>
/// The replicated order of the commands that wait for a sliced command. A waiting command has no effect except that it
/// takes a ticket. Its member proposes it again when the ticket is due, and no large command can start out of turn.
/// </summary>
/// <remarks>
/// Tickets are served by round. For example, tenant A sends three large deletions while a command is running, and they
/// get rounds 2, 3 and 4. Tenant B's deletion then joins round 3, so it overtakes A's third. Root's deletion takes
/// round 1, and a put that only found its key locked takes round 0.
/// </remarks>
sealed class SliceQueue(AppliedBatch batch)
{
    /// <summary>The round of the commands that do not need slices themselves. They are all due together.</summary>
    const long SmallRound = 0;

    /// <summary>The round of the large commands outside all tenants.</summary>
    const long ClusterRound = 1;

    readonly List<SliceTicket> ordered = [];
    readonly Dictionary<ulong, SliceTicket> byId = new(SeededHash.Comparer);

    /// <summary>The ID of the first ticket, or <c>null</c> if no command waits.</summary>
    public ulong? First => ordered is [var first, ..] ? first.Id : null;

    /// <summary>
    /// Returns the ID of a command's ticket. All revocations of a lease share one, because an expiry has no request ID
    /// and is not proposed again once a client has revoked the lease.
    /// </summary>
    public static ulong TicketOf(Command command) => (ulong?)command.LeaseRevoke?.ID ?? command.RequestId;

    public void Restore(IKeyValueEngine engine)
    {
        var tickets = engine
            .Scan(Table.Meta, MetaKeys.SliceTickets, MetaKeys.EndOf(MetaKeys.SliceTickets))
            .Select(row => SliceTicket.Parser.ParseFrom(row.Value));
        ordered.AddRange(tickets.OrderBy(ticket => (ticket.Round, ticket.Sequence)));
        ordered.ForEach(ticket => byId.Add(ticket.Id, ticket));
    }

    /// <summary>Returns whether a command must be proposed again, given whether a sliced command is running.</summary>
    public bool IsDue(ulong id, bool isSlicing) =>
        !byId.TryGetValue(id, out var ticket) || (!isSlicing && (ticket.Round == SmallRound || First == id));

    /// <summary>Returns whether a large command would overtake no waiting command.</summary>
    public bool IsNext(ulong id) =>
        ordered is not [var first, ..] || (first.Id == id && (first.Round != SmallRound || ordered.Count == 1));

    /// <summary>Gives a command a ticket. A large command that already has one keeps its position.</summary>
    /// <param name="tenant">The tenant that the command is attributed to, or zero.</param>
    public void Add(ulong id, uint tenant, bool isLarge)
    {
        if (id == 0 || byId.GetValueOrDefault(id)?.Round > SmallRound)
            return;
        Remove(id);
        var round = isLarge ? NextRound(tenant) : SmallRound;
        var previous = ordered.FindLastIndex(each => each.Round <= round);
        var ticket = new SliceTicket
        {
            Id = id,
            Tenant = tenant,
            Round = round,
            Sequence = previous < 0 ? 0 : ordered[previous].Sequence + 1,
        };
        ordered.Insert(previous + 1, ticket);
        byId.Add(id, ticket);
        batch.Put(Table.Meta, MetaKeys.SliceTicket(id), ticket.ToByteArray());
    }

    public void Remove(ulong id)
    {
        if (!byId.Remove(id, out var ticket))
            return;
        ordered.Remove(ticket);
        batch.Delete(Table.Meta, MetaKeys.SliceTicket(id));
    }

    /// <summary>Discards all tickets. The commands that still wait are proposed again and take new ones.</summary>
    public void Clear()
    {
        ordered.ForEach(ticket => batch.Delete(Table.Meta, MetaKeys.SliceTicket(ticket.Id)));
        ordered.Clear();
        byId.Clear();
    }

    /// <summary>No ticket joins the tenants' current round, which could otherwise last forever.</summary>
    long NextRound(uint tenant)
    {
        if (tenant == 0)
            return ClusterRound;
        var current = ordered.Find(each => each.Round > ClusterRound)?.Round ?? ClusterRound;
        return Math.Max(current, ordered.FindLast(each => each.Tenant == tenant)?.Round ?? 0) + 1;
    }
}
