using System.Collections.Concurrent;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Authpb;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Tenants;

namespace Testing;

/// <summary>
/// A loopback cluster with authentication enabled, which creates tenants and clients for their users. With TLS, clients
/// authenticate with certificates. Otherwise, they use passwords.
/// </summary>
public sealed class TenantCluster : IAsyncDisposable
{
    readonly ConcurrentBag<UserClient> clients = [];
    readonly CancellationToken cancellationToken;

    TenantCluster(LoopbackCluster members, CancellationToken cancellationToken) =>
        (Members, this.cancellationToken) = (members, cancellationToken);

    public LoopbackCluster Members { get; }

    /// <summary>The root user's client for the first member.</summary>
    public UserClient Root { get; private set; } = null!;

    public static string PasswordOf(string user) => user + "-password";

    /// <param name="cancellationToken">Cancels the start, and all later calls of the cluster's own methods.</param>
    /// <param name="flags">Additional flags for each member.</param>
    public static async Task<TenantCluster> StartAsync(
        int size,
        bool tls,
        CancellationToken cancellationToken,
        params string[] flags
    )
    {
        string[] all = ["--bcrypt-cost=4", "--auth-token-ttl=3600", .. flags];
        var members = await LoopbackCluster.StartAsync(Product.Store, size, tls ? new() : null, cancellationToken, all);
        var cluster = new TenantCluster(members, cancellationToken);
        try
        {
            await cluster.EnableAuthAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Creates a tenant with a user of the same name, and connects as that user.</summary>
    public async Task<UserClient> CreateTenantAsync(string name, TenantLimits? limits = null)
    {
        await AddUserAsync(name);
        var request = new TenantCreateRequest
        {
            Name = name,
            Limits = limits,
            Users = { name },
        };
        await Root.Tenants.CreateAsync(request, cancellationToken: cancellationToken);
        return await ConnectAsync(name);
    }

    /// <summary>Enables role tenants, creates a user and a role for the prefix /NAME/, and connects.</summary>
    public async Task<UserClient> CreateRoleTenantAsync(string name)
    {
        var options = new CallOptions(cancellationToken: cancellationToken);
        await Root.Tenants.ConfigureAsync(new() { Settings = new() { RoleTenants = true } }, options);
        await AddUserAsync(name);
        await Root.Auth.RoleAddAsync(new() { Name = name }, options);
        await GrantPrefixAsync(name, $"/{name}/");
        await Root.Auth.UserGrantRoleAsync(new() { User = name, Role = name }, options);
        return await ConnectAsync(name);
    }

    /// <summary>Grants a role read and write access to an ASCII prefix.</summary>
    public async Task GrantPrefixAsync(string role, string prefix)
    {
        var permission = new Permission
        {
            PermType = Permission.Types.Type.Readwrite,
            Key = ByteString.CopyFromUtf8(prefix),
            RangeEnd = ByteString.CopyFromUtf8(prefix[..^1] + (char)(prefix[^1] + 1)),
        };
        await Root.Auth.RoleGrantPermissionAsync(
            new() { Name = role, Perm = permission },
            cancellationToken: cancellationToken
        );
    }

    /// <summary>Adds a user with the password <see cref="PasswordOf"/>, and grants it existing roles.</summary>
    public Task AddUserAsync(string user, params string[] roles) => AddUserAsync(Root.Auth, user, roles);

    /// <summary>Opens a new connection to a member. It is closed when the cluster is disposed.</summary>
    public Task<UserClient> ConnectAsync(string user, int member = 0) => ConnectAsync(user, Members[member]);

    /// <summary>Connects to a member, which may belong to a cluster that was restored from this one.</summary>
    public async Task<UserClient> ConnectAsync(string user, MemberProcess member)
    {
        var client = await UserClient.ConnectAsync(member, user, Members.Certificates, cancellationToken);
        clients.Add(client);
        return client;
    }

    /// <summary>Waits until a running member is the leader, and returns its index.</summary>
    public async Task<int> LeaderAsync()
    {
        var (next, count) = (-1, Members.Members.Count);
        await Wait.UntilAsync(async () =>
            Members[next = (next + 1) % count].IsRunning && await IsLeaderAsync(Members[next], cancellationToken)
        );
        return next;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var client in clients)
            client.Dispose();
        await Members.DisposeAsync();
        Members.Certificates?.Dispose();
    }

    async Task<bool> IsLeaderAsync(MemberProcess member, CancellationToken timeout)
    {
        try
        {
            using var root = await UserClient.ConnectAsync(member, "root", Members.Certificates, timeout);
            var status = await root.Maintenance.StatusAsync(new(), cancellationToken: timeout);
            return status.Leader == status.Header.MemberId;
        }
        catch (RpcException) when (!timeout.IsCancellationRequested)
        {
            return false;
        }
    }

    async Task EnableAuthAsync()
    {
        var auth = new Auth.AuthClient(Members[0].Channel);
        await AddUserAsync(auth, "root", ["root"]);
        // MemberProcess presents this certificate, for example in its readiness check.
        if (Members.Certificates is not null)
            await AddUserAsync(auth, "client 0", ["root"]);
        await auth.AuthEnableAsync(new(), cancellationToken: cancellationToken);
        Root = await ConnectAsync("root");
    }

    async Task AddUserAsync(Auth.AuthClient auth, string user, string[] roles)
    {
        await auth.UserAddAsync(
            new() { Name = user, Password = PasswordOf(user) },
            cancellationToken: cancellationToken
        );
        foreach (var role in roles)
            await auth.UserGrantRoleAsync(new() { User = user, Role = role }, cancellationToken: cancellationToken);
    }
}
