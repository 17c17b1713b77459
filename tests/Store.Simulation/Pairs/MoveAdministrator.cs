using Google.Protobuf;
using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.Protocol.Tenants;
using Store.State;
using Store.State.Keyspaces;
using Store.State.Links;

namespace Store.Simulation;

/// <summary>Moves one tenant back and forth between two clusters, and cancels some of the moves.</summary>
sealed class MoveAdministrator(ClusterPair pair) : IAdministrator
{
    /// <summary>The name of the tenant and of its user.</summary>
    public const string Name = "mover";

    public bool IsSettled =>
        Home is { } home
        && StateOf(pair.Other(home)) != TenantState.Deleting
        && LinkOf(pair.Other(home))
            is null
                or { Link: { Stage: LinkStage.Following, Intent: LinkIntent.Follow }, Progress.Problem: null };

    World? Home => pair.Clusters.FirstOrDefault(cluster => StateOf(cluster) == TenantState.Active);

    /// <summary>
    /// The target starts with the user and with another tenant. The model knows only how a cluster with tenants treats
    /// a user who has no role.
    /// </summary>
    public IEnumerable<Command> SetupOf(World cluster)
    {
        List<Command> setup =
            cluster == pair.Clusters[0]
                ? [CreateTenant(Name)]
                :
                [
                    CreateTenant("idle"),
                    new()
                    {
                        UserAdd = new() { Name = Name, NoPassword = true },
                    },
                ];
        setup.ForEach(TenantWorkload.Authenticate);
        return setup;
    }

    public void Act()
    {
        Recover();
        if (pair.Clusters.FirstOrDefault(cluster => LinkOf(cluster) is not null) is not { } target)
        {
            Follow();
            return;
        }
        var choice = pair.Random.Next(10);
        if (choice < 6)
            Request(target, new() { Promote = new() });
        if (choice is >= 3 and < 7)
            pair.Schedule.After(pair.Random.Next(150_000), () =>
                Request(target, new() { Cancel = new() { Remove = pair.Random.Next(3) == 0 } })
            );
    }

    /// <summary>Does the work of the job that deletes the tenant of a canceled move.</summary>
    public void Recover()
    {
        foreach (var cluster in pair.Clusters)
        {
            if (
                TenantOf(cluster) is not { State: TenantState.Deleting, Id: var id, Record.Operation.Id: var operation }
            )
                continue;
            Propose(
                cluster,
                new TenantCommand
                {
                    Batch = new()
                    {
                        Tenant = id,
                        Operation = operation,
                        Purge = 100,
                    },
                }
            );
            Propose(
                cluster,
                new TenantCommand
                {
                    End = new() { Tenant = id, Operation = operation },
                }
            );
        }
    }

    public void SwitchOverWhile(Func<bool> condition)
    {
        if (!condition())
            return;
        if (pair.Clusters.FirstOrDefault(cluster => LinkOf(cluster) is not null) is { } target)
            Request(target, new() { Promote = new() });
        else
            Follow();
        pair.Schedule.After(5_000_000, () => SwitchOverWhile(condition));
    }

    static Tenant? TenantOf(World cluster) => cluster.Committed.Reference.View.Auth.Tenants.Find(Name);

    static TenantState? StateOf(World cluster) => TenantOf(cluster)?.State;

    static LinkState? LinkOf(World cluster) =>
        cluster.Committed.Reference.View.Replication.Links.Values.SingleOrDefault();

    void Follow()
    {
        if (Home is not { } home)
            return;
        using var pinned = home.Committed.Reference.View.Pin();
        if (ChangeReader.Describe(pinned, new() { Tenant = Name }, nowMs: 0, out var source) != StoreError.None)
            return;
        var create = new CreateLink
        {
            Tenant = Name,
            Id = pair.NewId(),
            Identity = Lineage.IdentityOf(source),
            Definition = source.Tenant,
            Seed = NewSeed(),
        };
        Propose(pair.Other(home), new ReplicationCommand { Create = create });
    }

    Command CreateTenant(string name)
    {
        var create = new TenantCreateRequest
        {
            Name = name,
            Users = { name },
            Limits = new() { QuotaBytes = 100_000 },
        };
        return new()
        {
            Tenant = new() { Create = create, Seed = NewSeed() },
        };
    }

    ByteString NewSeed()
    {
        var seed = new byte[16];
        pair.Random.NextBytes(seed);
        return ByteString.CopyFrom(seed);
    }

    void Request(World cluster, LinkRequest request) =>
        Propose(cluster, new ReplicationCommand { Request = new(request) { Tenant = Name } });

    void Propose(World cluster, ReplicationCommand command) => pair.AnyMember(cluster)?.Propose(command, _ => { });

    void Propose(World cluster, TenantCommand command) =>
        pair.AnyMember(cluster)?.Propose(new() { RequestId = pair.History.NewRequestId(), Tenant = command });
}
