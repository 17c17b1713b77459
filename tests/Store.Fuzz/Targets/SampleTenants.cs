using Google.Protobuf;
using Store.Protocol.Authpb;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Protocol.Tenants;
using Store.State.Keyspaces;

namespace Store.Fuzz;

/// <summary>
/// Builds command sequences that continue <see cref="SampleState.Commands"/> with tenants. Mutation alone would rarely
/// reach a tenant command, because it needs authentication, a tenant and the ID of a running operation.
/// </summary>
static class SampleTenants
{
    /// <summary>The name and the ID that <see cref="SampleMessages"/> uses in every field.</summary>
    const string Name = "root";
    const uint Id = 2;

    static readonly ByteString Key = ByteString.CopyFrom([.. Keyspace.PrefixOf(Id).Span, (byte)'a']);

    /// <summary>The commands that create a role tenant, and a tenant with a user, a lease and history.</summary>
    static Command[] Setup =>
        [
            new() { RoleAdd = new() { Name = "role" } },
            new()
            {
                RoleGrantPermission = new()
                {
                    Name = "role",
                    Perm = new()
                    {
                        PermType = Permission.Types.Type.Readwrite,
                        Key = ByteString.CopyFromUtf8("a"),
                        RangeEnd = ByteString.CopyFromUtf8("b"),
                    },
                },
            },
            new() { AuthEnable = new() },
            Manage(new() { Configure = new() { RoleTenants = true } }),
            Manage(
                new()
                {
                    Create = new() { Name = Name, Users = { "user" } },
                }
            ),
            AsUser(
                new()
                {
                    LeaseGrant = new() { ID = 3, TTL = 60 },
                }
            ),
            AsUser(
                new()
                {
                    Put = new() { Key = Key, Lease = 3 },
                }
            ),
            AsUser(new() { Put = new() { Key = Key } }),
            AsUser(
                new()
                {
                    Compaction = new() { Revision = 7 },
                    RetainHistory = true,
                }
            ),
        ];

    public static IEnumerable<Command[]> Sequences()
    {
        foreach (var field in TenantCommand.Descriptor.Oneofs[0].Fields)
        foreach (var message in SampleMessages.Of(field.MessageType))
        {
            var command = new TenantCommand();
            field.Accessor.SetValue(command, message);
            yield return [.. Setup, Manage(command)];
        }
        foreach (var trim in SampleMessages.Of(TrimHistory.Descriptor).Cast<TrimHistory>())
            yield return [.. Setup, new() { Trim = new(trim) { Revision = 7 } }];
        foreach (var state in Enum.GetValues<TenantState>())
            yield return [.. Setup, .. Operation(state)];
    }

    static Command[] Operation(TenantState state)
    {
        var operation = (ulong)(SampleState.Commands.Count + Setup.Length + 1);
        var batch = new TenantBatch { Tenant = Id, Operation = operation };
        var (grant, put) = (new LeaseGrantRequest { ID = 4, TTL = 60 }, new PutRequest { Key = Key, Lease = 4 });
        return
        [
            Manage(
                new()
                {
                    Begin = new()
                    {
                        Name = Name,
                        State = state,
                        To = new() { Revision = 6 },
                        WithData = true,
                    },
                }
            ),
            Manage(new() { Batch = new(batch) { Deletes = { Key } } }),
            Manage(
                new()
                {
                    Batch = new(batch) { Leases = { grant }, Puts = { put } },
                }
            ),
            Manage(new() { Batch = new(batch) { Purge = 3 } }),
            Manage(
                new()
                {
                    End = new() { Tenant = Id, Operation = operation },
                }
            ),
            new()
            {
                Trim = new() { Revision = 9, Keyspace = Id },
            },
        ];
    }

    static Command Manage(TenantCommand command) => new() { Tenant = command };

    static Command AsUser(Command command) => new(command) { Username = "user", AuthRevision = 100 };
}
