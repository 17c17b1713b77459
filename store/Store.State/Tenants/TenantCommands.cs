using Google.Protobuf;
using Store.Protocol.Replicated;
using Store.Protocol.Tenants;
using Store.Raft;
using Store.State.Auth;
using Store.State.Keyspaces;
using Store.State.Mvcc;
using Store.State.Requests;
using Store.State.Writes;
using Kind = Store.Protocol.Replicated.TenantCommand.KindOneofCase;

namespace Store.State.Tenants;

/// <summary>Dispatches the commands that manage tenants.</summary>
sealed class TenantCommands
{
    readonly MvccStore store;
    readonly AuthTable auth;
    readonly ReplicationTable replication;

    public TenantCommands(StateTables tables, KeyValueWriter writer)
    {
        (store, var leases, _, auth, var usage, replication) = tables;
        Definitions = new(store, auth, leases, usage);
        Operations = new(store, writer, auth, leases, usage, Definitions, new(store, auth, replication));
        Roles = new(auth, Definitions);
    }

    public TenantRunner Definitions { get; }

    public TenantOperationRunner Operations { get; }

    public TenantRoles Roles { get; }

    /// <summary>Applies a command. The response is a <see cref="TenantResponse"/> that has only a header.</summary>
    public StoreError Run(TenantCommand command, LogIndex index, out IMessage? response)
    {
        var error = command.KindCase switch
        {
            _ when !auth.View.Enabled => StoreError.TenantsRequireAuth,
            Kind.Create => Definitions.Create(command.Create, command.Seed),
            Kind.Update => Definitions.Update(command.Update),
            Kind.Configure => Roles.Configure(command.Configure, command.Seed),
            // A move must be canceled instead of replaced, or its source could stay fenced.
            Kind.Begin
                when auth.View.Tenants.Find(command.Begin.Name) is { } tenant
                    && replication.View.Links.ContainsKey(tenant.Id) => StoreError.TenantBusy,
            Kind.Begin => Operations.Begin(command.Begin, index),
            Kind.Batch => Operations.Write(command.Batch),
            Kind.End => Operations.End(command.End),
            Kind.RollBack => Operations.RollBack(command.RollBack, index),
            _ => StoreError.UnknownMethod,
        };
        response = new TenantResponse { Header = Responses.Header(store.Reader.Current) };
        return error;
    }
}
