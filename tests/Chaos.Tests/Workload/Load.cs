using Grpc.Core;
using Store.Protocol.Authpb;
using Store.Protocol.Tenants;

namespace Chaos.Tests;

/// <summary>The users, tenants and clients of a run.</summary>
sealed class Load(ChaosCluster cluster, Random random) : IAsyncDisposable
{
    readonly Client root = new(cluster, Users.Root, random.Fork());
    int tenantsCreated;

    /// <summary>The keyspace outside tenants.</summary>
    public KeyspaceLoad App { get; } = new(cluster, Users.App, random.Fork());

    /// <summary>The tenants that exist, oldest first.</summary>
    public List<KeyspaceLoad> Tenants { get; } = [];

    public IReadOnlyList<KeyspaceLoad> Keyspaces => [App, .. Tenants];

    public Administrator Administrator { get; } = new();

    /// <summary>The number of the gate whose permission was changed last.</summary>
    public int Gate { get; set; }

    public bool IsAuthenticated { get; private set; }

    public async Task StartAsync()
    {
        if (cluster.Options.Authentication == Authentication.On)
            await EnableAuthenticationAsync();
        await App.StartAsync();
        foreach (var host in cluster.Hosts)
        {
            App.Clients.Start(Users.App, KeyRequests.WriteAsync, host);
            App.Clients.Start(Users.App, KeyRequests.ReadAsync, host);
            App.Clients.Start(Users.Root, KeyRequests.ReadLocallyAsync, host);
        }
        if (IsAuthenticated)
            await StartRestrictedClientsAsync();
        if (!cluster.Options.IsStore)
            return;
        cluster.StartAgents();
        App.Clients.Start(Users.Root, BackupRestores.ObserveAsync);
        App.Clients.Start(Users.Root, async client =>
        {
            await Administrator.StepAsync(client);
            await client.Random.DelayAsync(1, 4);
        });
    }

    /// <summary>Enables authentication under load. The certificates of the clients then identify them.</summary>
    public async Task AuthenticateAsync()
    {
        cluster.History.Note("Enabling authentication");
        await EnableAuthenticationAsync();
        await StartRestrictedClientsAsync();
    }

    public async Task AddTenantAsync()
    {
        var name = Users.Tenant(++tenantsCreated);
        await root.RetryAsync(new TenantCreateRequest { Name = name, Users = { name } }, StatusCode.AlreadyExists);
        Tenants.Add(new(cluster, name, random.Fork()));
        await Tenants[^1].StartAsync();
    }

    public async ValueTask DisposeAsync() =>
        await Task.WhenAll(Keyspaces.Select(keyspace => keyspace.DisposeAsync().AsTask()));

    /// <summary>Starts the guest and the tenants, which only authentication tells apart from other clients.</summary>
    async Task StartRestrictedClientsAsync()
    {
        foreach (var host in cluster.Hosts)
            App.Clients.Start(Users.Guest, ProbePermissionsAsync, host);
        if (!cluster.Options.IsStore)
            return;
        await AddTenantAsync();
        await AddTenantAsync();
        Administrator.ManagesTenants = true;
    }

    async Task ProbePermissionsAsync(Client guest)
    {
        var gate = Keys.Gates[$"{Gate - guest.Random.Next(2)}"];
        var read = new RangeRequest { Key = gate, Serializable = !guest.Random.OneIn(3) };
        await guest.CallAsync(guest.Random.OneIn(10) ? Client.NewPut(gate) : read, TimeSpan.FromSeconds(1));
        await guest.Random.DelayAsync(0, 0.1);
    }

    async Task EnableAuthenticationAsync()
    {
        var allKeys = new Permission
        {
            PermType = Permission.Types.Type.Readwrite,
            Key = Keys.All.Key,
            RangeEnd = Keys.All.End,
        };
        foreach (var user in new[] { Users.Root, Users.App, Users.Guest })
        {
            await root.RetryAsync(new AuthRoleAddRequest { Name = user }, StatusCode.FailedPrecondition);
            await AddUserAsync(user, role: user);
        }
        await root.RetryAsync(new AuthRoleGrantPermissionRequest { Name = Users.App, Perm = allKeys });
        if (cluster.Options.IsStore)
            await AddUserAsync(Users.Agent, Users.AgentRole);
        await root.RetryAsync(new AuthEnableRequest());
        await cluster.WaitUntilHealthyAsync(cluster.Hosts);
        IsAuthenticated = true;
    }

    async Task AddUserAsync(string user, string role)
    {
        var add = new AuthUserAddRequest
        {
            Name = user,
            Options = new() { NoPassword = true },
        };
        await root.RetryAsync(add, StatusCode.FailedPrecondition);
        await root.RetryAsync(new AuthUserGrantRoleRequest { User = user, Role = role });
    }
}
