using System.Text;
using Google.Protobuf;
using Store.Protocol.Authpb;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Protocol.Tenants;
using Store.State.Auth;
using Store.State.Keyspaces;
using Store.State.Mvcc;

namespace Store.Simulation;

/// <summary>
/// Generates the commands of an administrator and of the leader's background jobs: it creates, fences, changes, trims
/// and deletes tenants. A command may be committed late or never, so many of them find a different state.
/// </summary>
/// <param name="number">The number of the client, from which its lease IDs are derived.</param>
sealed class TenantWorkload(World world, int number)
{
    /// <summary>The name of a role and its user. The role is a tenant while role tenants are enabled.</summary>
    public const string RoleUser = "kamaji";

    /// <summary>A user outside all tenants who may read, write and compact.</summary>
    public const string SharedUser = "app";

    /// <summary>The role's prefix, which is inside the ranges that other clients delete and watch.</summary>
    public static readonly ByteString RolePrefix = ByteString.CopyFromUtf8("k/");

    /// <summary>The tenants, each of which has a user with the same name.</summary>
    static readonly string[] Names = ["shop", "blog", RoleUser];

    static readonly string[] Keys = ["a", "b", "c", "d", "e"];

    long lastLease = 100_000 + number * 1_000;

    public static IEnumerable<string> Users => [.. Names, SharedUser];

    public static IEnumerable<ByteString> WatchedPrefixes =>
        [RolePrefix, Keyspace.PrefixOf(1), Keyspace.PrefixOf(2), Keyspace.PrefixOf(4)];

    /// <summary>The commands with which the log starts.</summary>
    public static IEnumerable<Command> Setup =>
        [
            .. AddUser(AuthView.Root, AuthView.Root),
            .. AddUser(SharedUser, AuthView.ReadWrite),
            new() { RoleAdd = new() { Name = RoleUser } },
            new()
            {
                RoleGrantPermission = new()
                {
                    Name = RoleUser,
                    Perm = new()
                    {
                        PermType = Permission.Types.Type.Readwrite,
                        Key = RolePrefix,
                        RangeEnd = KeySpan.OfPrefix(RolePrefix).RangeEnd,
                    },
                },
            },
            .. AddUser(RoleUser, RoleUser),
            new() { AuthEnable = new() },
        ];

    Random Random => world.Random;

    ClusterModel Model => world.Committed.Model;

    /// <summary>Gives a command credentials that never expire. A command without a user is sent by root.</summary>
    public static void Authenticate(Command command) =>
        (command.Username, command.AuthRevision) = (
            command.Username.Length > 0 ? command.Username : AuthView.Root,
            ulong.MaxValue
        );

    /// <summary>Returns the prefix of a user's keys according to one member, whose state may be stale.</summary>
    public static ByteString PrefixOf(string user, AuthView auth) =>
        user == RoleUser ? RolePrefix : auth.TenantOf(user)?.Keys.From ?? ByteString.Empty;

    public static ByteString Key(ByteString prefix, string name) =>
        ByteString.CopyFrom([.. prefix.Span, .. Encoding.ASCII.GetBytes(name)]);

    public Command NextCommand()
    {
        var name = Names[Random.Next(Names.Length)];
        var tenant = Model.Tenants.All.Find(each =>
            each.Operation is { State: not (TenantState.Receiving or TenantState.Moved) }
        ) ?? Model.Tenants.Of(name);
        if (tenant is not null && Random.Next(2) == 0)
            return new() { Trim = Trim(tenant) };
        var command = tenant switch
        {
            null when name == RoleUser => new() { Configure = new() { RoleTenants = true } },
            null => new()
            {
                Create = new()
                {
                    Name = name,
                    Users = { name },
                    ReuseCredentials = true,
                    Limits = Limits(),
                },
            },
            { Operation: { } running } => Continue(tenant, running),
            _ => Change(tenant),
        };
        command.Seed = ByteString.CopyFrom(new byte[16]);
        return new() { Tenant = command };
    }

    static Command[] AddUser(string name, string role) =>
        [
            new()
            {
                UserAdd = new() { Name = name, NoPassword = true },
            },
            new()
            {
                UserGrantRole = new() { User = name, Role = role },
            },
        ];

    /// <summary>Returns a quota for two to five keys.</summary>
    TenantLimits Limits() => new() { QuotaBytes = Random.Next(900, 2_500) };

    long RecentRevision() => Math.Max(1, Model.Revision.Value - Random.Next(-2, 15));

    TrimHistory Trim(ModelTenant tenant) =>
        Random.Next(8) switch
        {
            0 => new() { Revision = RecentRevision() },
            1 => new()
            {
                Revision = RecentRevision(),
                Keyspace = 0,
                Compact = Random.Next(2) == 0,
            },
            2 => new()
            {
                Revision = RecentRevision(),
                Keyspace = (uint)Random.Next(Model.Tenants.Report.Created) + 1,
                Compact = true,
            },
            _ => new()
            {
                Revision = RecentRevision(),
                Keyspace = tenant.Id,
                Compact = Random.Next(2) == 0,
            },
        };

    TenantCommand Change(ModelTenant tenant) =>
        Random.Next(5) switch
        {
            0 when tenant.Name == RoleUser => new() { Configure = new() { RoleTenants = false } },
            0 => Begin(tenant, TenantState.Deleting),
            1 => Begin(tenant, Random.Next(3) == 0 ? TenantState.Importing : TenantState.Restoring),
            _ => new()
            {
                Update = new() { Name = tenant.Name, Limits = Limits() },
            },
        };

    TenantCommand Begin(ModelTenant tenant, TenantState state) =>
        new()
        {
            Begin = new()
            {
                Name = tenant.Name,
                State = state,
                WithData = true,
                To = new() { Revision = RecentRevision(), Source = Protocol.History.Source.Store },
            },
        };

    TenantCommand Continue(ModelTenant tenant, TenantOperation running)
    {
        if (Random.Next(5) < 2)
            return new()
            {
                End = new() { Tenant = tenant.Id, Operation = running.Id },
            };
        var batch = new TenantBatch { Tenant = tenant.Id, Operation = running.Id };
        if (running.State == TenantState.Deleting)
            batch.Purge = (uint)Random.Next(1, 6);
        else
            Fill(batch, tenant.Prefix);
        return new() { Batch = batch };
    }

    void Fill(TenantBatch batch, ByteString prefix)
    {
        if (Random.Next(4) == 0)
            batch.Leases.Add(new LeaseGrantRequest { ID = ++lastLease, TTL = Random.Next(2, 8) });
        foreach (var key in Keys.Select(name => Key(prefix, name)))
        {
            if (Random.Next(3) == 0)
                batch.Deletes.Add(key);
            else if (Random.Next(2) == 0)
                batch.Puts.Add(
                    new PutRequest
                    {
                        Key = key,
                        Value = key,
                        Lease = batch.Leases.Sum(lease => lease.ID),
                    }
                );
        }
    }
}
