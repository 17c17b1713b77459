using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Store.Protocol.Tenants;

namespace Chaos.Tests;

/// <summary>Restores the backups of a run into one member, and records the whole state that it serves.</summary>
sealed class RestoredCluster(ChaosCluster cluster, MemberProcess member) : IDisposable
{
    readonly ConcurrentDictionary<string, Connection> connections = [];

    /// <summary>Restores a target, which must select a revision within the bounds.</summary>
    /// <param name="target">The flag that selects the recovery point.</param>
    /// <param name="isExact">Whether a backup ends at the point, so that nothing may be from a later time.</param>
    /// <param name="backupSet">The value of --backup-set, if the location needs one.</param>
    public static async Task RecordAsync(
        ChaosCluster cluster,
        string target,
        (long Oldest, long Newest) bounds,
        bool isExact = false,
        string? backupSet = null
    )
    {
        var history = cluster.History;
        history.Note($"Restoring the backups with {target}");
        await using var restored = LoopbackCluster.Create(Product.Store, 1, cluster.Certificates);
        var member = restored[0];
        member.Program = cluster.Hosts[0].Executable;
        var result = await cluster.RunOnBackupsAsync([
            "snapshot",
            "restore",
            target,
            .. backupSet is null ? [] : new[] { $"--backup-set={backupSet}" },
            "--bump-revision=0",
            "--write-out=json",
            $"--name={member.Name}",
            $"--data-dir={member.DataDirectory}",
            $"--initial-cluster={restored.InitialCluster}",
            $"--initial-cluster-token={restored.Token}",
            $"--initial-advertise-peer-urls={member.PeerUrl}",
        ]);
        if (result.ExitCode != 0)
        {
            history.Fail(Guarantee.Restores, $"The restore with {target} failed: {result}");
            return;
        }
        member.Start();
        using var reader = new RestoredCluster(cluster, member);
        var revision = await reader.InitialRevisionAsync();
        if (revision < bounds.Oldest || revision > bounds.Newest)
            history.Fail(
                Guarantee.Restores,
                $"The restore with {target} selected revision {revision}, outside {bounds}."
            );
        var stateRevision = isExact ? revision : (long)JsonNode.Parse(result.Output)!["stateRevision"]!;
        history.RestoredStates.Enqueue(await reader.ReadStateAsync(target, revision, stateRevision));
        foreach (var journal in history.Journals.Where(each => each.First < revision && revision <= each.Last))
        {
            var read = new RangeRequest(Keys.All.Read()) { Revision = revision };
            var keys = await reader.CallAsync<RangeResponse>(read, journal.Keyspace);
            history.Restored.Enqueue(new(journal.Keyspace, revision, keys.Kvs));
        }
    }

    /// <summary>
    /// Returns the revision that the member has started from. Its first response can already have a later one, because
    /// the restored leases expire.
    /// </summary>
    async Task<long> InitialRevisionAsync()
    {
        const string field = "current-rev";
        await member.WaitForLogAsync(field);
        var line = member.Log().Split('\n').First(line => line.Contains(field, StringComparison.Ordinal));
        return (long)JsonNode.Parse(line)![field]!;
    }

    async Task<RestoredState> ReadStateAsync(string target, long revision, long stateRevision)
    {
        var tenants = (await CallAsync<TenantListResponse>(new TenantListRequest())).Tenants;
        var existing = tenants.Where(tenant => tenant.State != TenantState.Deleting).ToList();
        var keyspaces = existing
            .Where(tenant => tenant is { State: TenantState.Active, Leases: > 0 })
            .Select(tenant => tenant.Name)
            .Append(Users.Root);
        List<RestoredLease> leases = [];
        foreach (var user in keyspaces)
            leases.AddRange(await ReadLeasesAsync(user).ToListAsync());
        HashSet<string> facts =
        [
            .. existing.Select(tenant => Facts.Tenant(tenant.Name)),
            .. existing.SelectMany(tenant => tenant.Users, (tenant, user) => Facts.TenantUser(tenant.Name, user)),
            .. await ReadAuthAsync([.. tenants.Select(tenant => tenant.Role)]).ToListAsync(),
        ];
        return new(target, revision, stateRevision, facts, leases)
        {
            FencedTenants = [.. existing.Where(tenant => tenant.State != TenantState.Active).Select(each => each.Name)],
        };
    }

    async IAsyncEnumerable<RestoredLease> ReadLeasesAsync(string user)
    {
        var listed = (await CallAsync<LeaseLeasesResponse>(new LeaseLeasesRequest(), user)).Leases;
        // Root also lists the tenants' leases, under IDs that are masked with 63 random bits. The workload's are small.
        foreach (var lease in listed.Where(lease => user != Users.Root || lease.ID is > 0 and <= int.MaxValue))
        {
            var request = new LeaseTimeToLiveRequest { ID = lease.ID };
            if (await CallAsync<LeaseTimeToLiveResponse>(request, user) is { GrantedTTL: > 0 and var ttl })
                yield return new(Users.KeyspaceOf(user), lease.ID, ttl);
        }
    }

    /// <param name="tenantRoles">The roles that the store manages, which <see cref="Facts.TenantUser"/> covers.</param>
    async IAsyncEnumerable<string> ReadAuthAsync(HashSet<string> tenantRoles)
    {
        if ((await CallAsync<AuthStatusResponse>(new AuthStatusRequest())).Enabled)
            yield return Facts.AuthEnabled;
        foreach (var user in (await CallAsync<AuthUserListResponse>(new AuthUserListRequest())).Users)
        {
            yield return Facts.User(user);
            var roles = (await CallAsync<AuthUserGetResponse>(new AuthUserGetRequest { Name = user })).Roles;
            foreach (var role in roles.Except(tenantRoles))
                yield return Facts.Grant(user, role);
        }
        foreach (
            var role in (await CallAsync<AuthRoleListResponse>(new AuthRoleListRequest())).Roles.Except(tenantRoles)
        )
        {
            yield return Facts.Role(role);
            if (role != Users.Root)
                foreach (
                    var permission in (
                        await CallAsync<AuthRoleGetResponse>(new AuthRoleGetRequest { Role = role })
                    ).Perm
                )
                    yield return Facts.Permission(role, permission);
        }
    }

    async Task<T> CallAsync<T>(IMessage request, string user = Users.Root)
    {
        var call = await Wait.ForAsync(
            () => Connect(user).CallAsync(request),
            call => call.Response is not null,
            description: $"the restored cluster serves {request.Descriptor.Name} to {user}"
        );
        return (T)call.Response!;
    }

    Connection Connect(string user) =>
        connections.GetOrAdd(user, _ => cluster.Open(member.ClientUrl, () => "restored", user, new History()));

    public void Dispose()
    {
        foreach (var connection in connections.Values)
            connection.Dispose();
    }
}
