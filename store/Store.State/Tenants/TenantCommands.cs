using Google.Protobuf;
using Store.Protocol.Replicated;
using Store.Protocol.Tenants;
using Store.Raft;
using Kind = Store.Protocol.Replicated.TenantCommand.KindOneofCase;

namespace Store.State;

/// <summary>Dispatches the commands that manage tenants.</summary>
sealed class TenantCommands
{
    readonly MvccStore store;
    readonly AuthTable auth;
    readonly TenantRunner tenants;
    readonly TenantOperationRunner operations;

    public TenantCommands(MvccStore store, KeyValueWriter writer, AuthTable auth, LeaseTable leases, UsageTable usage)
    {
        (this.store, this.auth) = (store, auth);
        tenants = new(store, auth, leases, usage);
        operations = new(store, writer, auth, leases, usage, tenants);
        Roles = new(auth, tenants);
    }

    public TenantRoles Roles { get; }

    /// <summary>Applies a command. The response is a <see cref="TenantResponse"/> that has only a header.</summary>
    public StoreError Run(TenantCommand command, LogIndex index, out IMessage? response)
    {
        var error = command.KindCase switch
        {
            _ when !auth.View.Enabled => StoreError.TenantsRequireAuth,
            Kind.Create => tenants.Create(command.Create, command.Seed),
            Kind.Update => tenants.Update(command.Update),
            Kind.Configure => Roles.Configure(command.Configure, command.Seed),
            Kind.Begin => operations.Begin(command.Begin, index),
            Kind.Batch => operations.Write(command.Batch),
            Kind.End => operations.End(command.End),
            Kind.RollBack => operations.RollBack(command.RollBack, index),
            _ => StoreError.UnknownMethod,
        };
        response = new TenantResponse { Header = Responses.Header(store.Reader.Current) };
        return error;
    }
}
