using Grpc.Core;
using Store.Protocol.History;
using Store.Protocol.Tenants;

namespace Chaos.Tests;

/// <summary>Routine operations that change many keys or their history.</summary>
static class DataOperations
{
    /// <summary>
    /// Compacts the cluster and one tenant. It stays behind the journals and the backups, so that every revision can
    /// be checked and must be restorable.
    /// </summary>
    public static async Task CompactAsync(Injection fault)
    {
        var seen = fault.Load.Keyspaces.Min(keyspace => keyspace.Revision);
        if (fault.Cluster.Options.IsStore)
            seen = Math.Min(seen, await BackupRestores.RecoverableRevisionAsync(fault.Cluster));
        var revision = Math.Max(1, seen - fault.Random.Next(1_000));
        fault.Note($"revision {revision}");
        await fault.Root.CallAsync(new CompactionRequest { Revision = revision, Physical = fault.Random.OneIn(3) });
        if (fault.Load.Tenants is [var tenant, ..])
            await fault.ClientOf(tenant).CallAsync(new CompactionRequest { Revision = seen });
    }

    /// <summary>Deletes thousands of keys with a range or a lease. The store then restores them in slices.</summary>
    public static async Task DeleteManyKeysAsync(Injection fault)
    {
        var client = fault.ClientOf(fault.Random.Pick(fault.Load.Keyspaces));
        await client.RetryAsync(Keys.Registers.Read());
        if (fault.Random.OneIn(3) && await LeaseRequests.GrantAsync(client) is { } lease)
        {
            await KeyRequests.FillAsync(client, lease);
            return;
        }
        await KeyRequests.FillAsync(client);
        var filled = client.Revision;
        await client.CallAsync(Keys.Volume.Delete());
        if (fault.Cluster.Options.IsStore && fault.Random.OneIn(2))
            await client.CallAsync(Restore(Keys.Volume, filled, fault.Random));
    }

    public static async Task UndoAsync(Injection fault)
    {
        foreach (var keyspace in fault.Load.Keyspaces)
        {
            var revision = keyspace.ChooseRevision(fault.Random);
            await fault.ClientOf(keyspace).CallAsync(Restore(Keys.Registers, revision, fault.Random));
        }
    }

    public static async Task RestoreTenantAsync(Injection fault)
    {
        var tenant = fault.Random.Pick(fault.Load.Tenants);
        var restore = new TenantRestoreRequest
        {
            Name = tenant.User,
            To = new() { Revision = tenant.ChooseRevision(fault.Random) },
            Token = $"{Client.NewId()}",
        };
        fault.Note($"{tenant.User} to revision {restore.To.Revision}");
        await fault.Root.RetryAsync(restore, StatusCode.OutOfRange);
        var restored = await fault.Root.PollAsync<TenantResponse>(
            new TenantGetRequest { Name = tenant.User },
            response => response.Tenant.State == TenantState.Active,
            $"{tenant.User} is restored"
        );
        await tenant.WaitForRevisionAsync(restored.Header.Revision);
    }

    /// <summary>Deletes the newest tenant while its clients run, and creates another one.</summary>
    public static async Task ReplaceTenantAsync(Injection fault)
    {
        await using var tenant = fault.Load.Tenants[^1];
        fault.Load.Tenants.Remove(tenant);
        fault.Note(tenant.User);
        var delete = new TenantDeleteRequest { Name = tenant.User, WithData = true };
        await fault.Root.RetryAsync(delete, StatusCode.NotFound);
        await fault.Load.AddTenantAsync();
        await fault.Root.PollAsync<TenantListResponse>(
            new TenantListRequest(),
            list => list.Tenants.All(each => each.Name != tenant.User),
            $"{tenant.User} is deleted"
        );
    }

    static RestoreRequest Restore(Prefix prefix, long revision, Random random) =>
        new()
        {
            Key = prefix.Key,
            RangeEnd = prefix.End,
            To = new() { Revision = revision },
            DeleteNew = random.OneIn(2),
        };
}
