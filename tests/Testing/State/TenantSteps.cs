using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Protocol.Tenants;
using Store.State;
using Store.State.Engine;
using Store.State.EtcdFormat;
using Store.State.Keyspaces;
using Store.State.Leases;
using Store.State.Mvcc;
using Store.State.StateMachines;
using static Store.Protocol.Authpb.Permission.Types.Type;

namespace Testing.State;

/// <summary>Runs commands as root or as a tenant's user, whose name is the same as that of the tenant.</summary>
public static class TenantSteps
{
    public static Machine Start(StateOptions? options = null)
    {
        var machine = new Machine(options ?? new() { ValueCacheBytes = 512 << 10, RetainsHistory = true });
        machine.AddUser("root", "root");
        machine.Run(new() { AuthEnable = new() });
        return machine;
    }

    extension(Machine machine)
    {
        public Tenant Tenant(string name) => machine.View.Auth.Tenants.Find(name)!;

        public KeyspaceUsage Usage(string name) => machine.View.UsageOf(machine.Tenant(name).Id);

        public StoreError Manage(TenantCommand command)
        {
            command.Seed = Machine.Text("0123456789abcdef");
            return machine.As("root", new() { Tenant = command });
        }

        public StoreError Create(string name, TenantLimits? limits = null, string? user = null) =>
            machine.Manage(
                new()
                {
                    Create = new()
                    {
                        Name = name,
                        Limits = limits,
                        Users = { user ?? name },
                    },
                }
            );

        public StoreError Update(TenantUpdateRequest update) => machine.Manage(new() { Update = update });

        public StoreError BeginOperation(string name, TenantState state, long sourceRevision = 0)
        {
            var begin = new BeginTenantOperation
            {
                Name = name,
                State = state,
                WithData = true,
                To = new() { Revision = machine.View.Revision.Value },
                SourceRevision = sourceRevision,
            };
            return machine.Manage(new() { Begin = begin });
        }

        public StoreError WriteBatch(string name, TenantBatch batch)
        {
            batch.Tenant = machine.Tenant(name).Id;
            batch.Operation = machine.Tenant(name).Record.Operation.Id;
            return machine.Manage(new() { Batch = batch });
        }

        public StoreError EndOperation(string name)
        {
            var tenant = machine.Tenant(name);
            var end = new EndTenantOperation { Tenant = tenant.Id, Operation = tenant.Record.Operation.Id };
            return machine.Manage(new() { End = end });
        }

        public StoreError DeleteTenant(string name)
        {
            machine.BeginOperation(name, TenantState.Deleting);
            machine.WriteBatch(name, new() { Purge = uint.MaxValue });
            return machine.EndOperation(name);
        }

        public StoreError Replicate(ReplicationCommand command) => machine.As("root", new() { Replication = command });

        /// <summary>Restores a new machine from a snapshot of the cluster, or from the export of a tenant.</summary>
        public Machine Restored(RestoreOptions? options = null, string? exported = null)
        {
            using var view = machine.View.Pin();
            var buckets = exported is null
                ? EtcdBackend.Buckets(view)
                : TenantBackend.Buckets(view, machine.Tenant(exported));
            var pairs = buckets.ToDictionary(
                bucket => bucket.Name,
                bucket => bucket.Pairs.Select(pair => pair.Copy()).ToList()
            );
            var engine = new MemoryEngine();
            StateRestore.Run(name => pairs.GetValueOrDefault(name) ?? [], options ?? RestoreOptions.Default, engine);
            return new Machine(engine: engine);
        }

        /// <summary>Translates and prepares a command as the request pipeline does, and applies it.</summary>
        public StoreError As(string user, Command command) => machine.RunAs(user, machine.Prepare(user, command));

        public StoreError TxnAs(string user, IEnumerable<RequestOp> operations) =>
            machine.As(user, new() { Txn = Operations.Txn(operations) });

        public Command Prepare(string user, Command command)
        {
            machine
                .View.Auth.KeyspaceOf(user)
                .TranslateRequest(
                    command.Put
                        ?? command.DeleteRange
                        ?? command.Txn
                        ?? command.LeaseGrant
                        ?? (IMessage?)command.LeaseRevoke
                );
            command.Username = user;
            machine.State.PrepareProposal(command, LeaseId.None);
            return command;
        }

        public StoreError PutAs(string user, string key, int bytes = 1, long lease = 0) =>
            machine.As(
                user,
                new()
                {
                    Put = new()
                    {
                        Key = Machine.Text(key),
                        Value = ByteString.CopyFrom(new byte[bytes]),
                        Lease = lease,
                    },
                }
            );

        public StoreError DeleteAs(string user, string key, string end = "") =>
            machine.As(
                user,
                new()
                {
                    DeleteRange = new() { Key = Machine.Text(key), RangeEnd = Machine.Text(end) },
                }
            );

        public StoreError GrantAs(string user, long id) =>
            machine.As(
                user,
                new()
                {
                    LeaseGrant = new() { ID = id, TTL = 60 },
                }
            );

        public StoreError CompactAs(string user, bool physical = false) =>
            machine.As(
                user,
                new()
                {
                    Compaction = new() { Revision = machine.View.Revision.Value, Physical = physical },
                }
            );

        public RangeResult RangeAs(string user, long revision = 0)
        {
            var request = new RangeRequest
            {
                Key = Machine.Text("\0"),
                RangeEnd = Machine.Text("\0"),
                Revision = revision,
            };
            machine.View.Auth.KeyspaceOf(user).TranslateRequest(request);
            return machine.View.Range(request);
        }

        /// <summary>Creates a role with read and write access to a prefix, and a user with the same name.</summary>
        public StoreError AddPrefixRole(string name, string prefix)
        {
            machine.RunAs(
                "root",
                new()
                {
                    UserAdd = new() { Name = name, NoPassword = true },
                }
            );
            machine.RunAs("root", new() { RoleAdd = new() { Name = name } });
            machine.RunAs(
                "root",
                new()
                {
                    UserGrantRole = new() { User = name, Role = name },
                }
            );
            return machine.GrantPrefix(name, prefix);
        }

        public StoreError GrantPrefix(string role, string prefix)
        {
            var keys = KeySpan.OfPrefix(Machine.Text(prefix));
            return machine.RunAs(
                "root",
                new()
                {
                    RoleGrantPermission = new()
                    {
                        Name = role,
                        Perm = new()
                        {
                            PermType = Readwrite,
                            Key = keys.From,
                            RangeEnd = keys.RangeEnd,
                        },
                    },
                }
            );
        }

        public int StoredRows => machine.Engine.Scan(Table.Revisions, Array.Empty<byte>(), null).Count();
    }
}
