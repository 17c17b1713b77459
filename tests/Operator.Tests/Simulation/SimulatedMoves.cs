using Google.Protobuf;
using Store.Protocol.Replication;
using Store.Protocol.Tenants;

namespace Operator.Tests;

/// <summary>
/// Simulates the part of the ReplicationService that moves tenants to one cluster. Each status request advances every
/// link by one step, so the operator observes all intermediate states.
/// </summary>
sealed class SimulatedMoves(SimulatedUsers users)
{
    public const string Service = "/storecluster.replication.ReplicationService/";

    const int NotFound = 5,
        FailedPrecondition = 9;

    sealed record Move(Link Link, SimulatedUsers Source);

    readonly Dictionary<string, Move> moves = new(StringComparer.Ordinal);
    ulong index = 100;

    /// <summary>Selects the links that make no progress.</summary>
    public Func<Link, bool> IsHeld { get; set; } = _ => false;

    /// <summary>The error with which Follow fails, or <c>null</c>.</summary>
    public SimulatedRejection? Rejection { get; set; }

    /// <summary>The problem with which a switchover fails after it has fenced the source, or <c>null</c>.</summary>
    public ProblemReason? SwitchoverFailure { get; set; }

    public ClusterRole Role { get; set; }

    public ulong Epoch { get; set; }

    public int Switchovers { get; private set; }

    public IReadOnlyList<Link> Links => [.. moves.Values.Select(move => move.Link)];

    public IMessage Reply(SimulatedStore store, string method, byte[] body)
    {
        switch (method)
        {
            case "Status":
                var status = Describe();
                foreach (var (name, move) in moves.Where(move => !IsHeld(move.Value.Link)).ToList())
                    Advance(name, move);
                return status;
            case "Follow":
                Follow(store, FollowRequest.Parser.ParseFrom(body));
                break;
            case "Promote":
                Promote(PromoteRequest.Parser.ParseFrom(body));
                break;
            case "Cancel":
                LinkOf(CancelRequest.Parser.ParseFrom(body).Tenant).Intent = LinkIntent.CancelMove;
                break;
            default:
                throw new SimulatedRejection(12, $"{method} is not simulated");
        }

        return Describe();
    }

    /// <summary>Completes a requested switchover without the operator's involvement.</summary>
    public void Complete(string name)
    {
        while (moves.TryGetValue(name, out var move))
            Advance(name, move);
    }

    ReplicationStatus Describe() =>
        new()
        {
            Header = new(),
            Role = Role,
            Latest = new Epoch { Number = Epoch },
            Tenants =
            {
                moves.Select(move => new LinkStatus
                {
                    Tenant = move.Key,
                    Link = move.Value.Link.Clone(),
                    Progress = new() { CopiedBytes = 10, TotalBytes = 40 },
                    LagMs = 250,
                }),
            },
        };

    Link LinkOf(string name) =>
        moves.GetValueOrDefault(name)?.Link ?? throw new SimulatedRejection(NotFound, "no link");

    void Follow(SimulatedStore store, FollowRequest request)
    {
        if (Rejection is not null)
            throw Rejection;
        var (name, files) = (request.Tenant, request.Source.Files);
        if (moves.ContainsKey(name))
            return;
        var source = store
            .Groups.Last(group =>
                group.Members.Any(member => new Uri(member.PeerUrl).Host == new Uri(request.Source.Urls[0]).Host)
            )
            .Users;
        var login = source.Users[files["username"].ToStringUtf8()];
        if (!login.Root || login.Password != files["password"].ToStringUtf8())
            throw new SimulatedRejection(FailedPrecondition, "access denied");
        if (users.Tenants.All.GetValueOrDefault(name) is { State: not TenantState.Moved })
            throw new SimulatedRejection(FailedPrecondition, "the tenant is not empty");
        users.Tenants.All[name] = new(source.Tenants.All[name])
        {
            State = TenantState.Receiving,
            Operation = new() { State = TenantState.Receiving, Id = ++index },
        };
        foreach (var user in source.Tenants.UsersOf(name))
            users.Users[user] = source.Users[user];
        moves[name] = new(new() { Stage = LinkStage.Copying }, source);
    }

    void Promote(PromoteRequest request)
    {
        if (request.Force && users.Tenants.All[request.Tenant] is { State: TenantState.Moved } fenced)
            fenced.State = TenantState.Active;
        else if (LinkOf(request.Tenant) is { Intent: LinkIntent.Follow } link)
        {
            (link.Intent, link.Attempt, link.SwitchoverFailure) = (LinkIntent.SwitchOver, ++index, null);
            Switchovers++;
        }
    }

    void Advance(string name, Move move)
    {
        var (link, source, copy) = (move.Link, move.Source.Tenants.All[name], users.Tenants.All[name]);
        if (link.Intent is LinkIntent.CancelMove or LinkIntent.CancelSwitchover)
            EndCancellation(name, link, source);
        else if (link.Stage == LinkStage.Copying)
            link.Stage = LinkStage.Following;
        else if (link.Intent == LinkIntent.SwitchOver && !link.IsFencing)
        {
            (link.IsFencing, source.State) = (true, TenantState.Moved);
            source.Operation = new() { State = TenantState.Moved, Id = ++index };
        }
        else if (link.IsFencing && SwitchoverFailure is { } reason)
            (link.Intent, link.SwitchoverFailure) = (LinkIntent.CancelSwitchover, new() { Reason = reason });
        else if (link.IsFencing)
        {
            (copy.State, copy.Operation.EndRevision, copy.Keys) = (TenantState.Active, 1, source.Keys);
            moves.Remove(name);
        }
    }

    void EndCancellation(string name, Link link, TenantInfo source)
    {
        if (link.IsFencing)
            source.State = TenantState.Active;
        if (link.Intent == LinkIntent.CancelMove)
        {
            moves.Remove(name);
            users.Tenants.Remove(name);
        }

        (link.Intent, link.IsFencing) = (LinkIntent.Follow, false);
    }
}
