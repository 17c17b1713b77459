using Google.Protobuf;
using Store.Protocol.V3lockpb;

namespace Chaos.Tests;

/// <summary>Uses leases and locks. Each method is one step of a client, with a new lease.</summary>
static class LeaseRequests
{
    /// <summary>Queries a lease, renews it for a while, and then revokes or abandons it.</summary>
    public static async Task HoldLeaseAsync(Client client)
    {
        if (await GrantAsync(client) is not { } lease)
            return;
        if (client.Cluster.Options.IsStore)
            await client.CallAsync(new LeaseTimeToLiveRequest { ID = lease, Keys = client.Random.OneIn(2) });
        for (var renewals = client.Random.Next(4); renewals > 0; renewals--)
        {
            await client.Random.DelayAsync(0, 1.5);
            await client.CallAsync(new LeaseKeepAliveRequest { ID = lease });
        }
        if (!client.Random.OneIn(3))
            return;
        await client.CallAsync(new LeaseRevokeRequest { ID = lease });
        await client.CallAsync(Client.NewPut(Keys.Leased[$"{lease}-late"], lease: lease));
    }

    /// <summary>Acquires the lock. It is released by an unlock, a revocation or the expiry of the lease.</summary>
    public static async Task HoldLockAsync(Client client)
    {
        if (await GrantAsync(client) is not { } lease)
            return;
        var request = new LockRequest { Name = ByteString.CopyFromUtf8(Keys.Locks.Text.TrimEnd('/')), Lease = lease };
        if ((await client.CallAsync(request)).Response is not LockResponse held)
            return;
        await client.Random.DelayAsync(0, 0.3);
        if (client.Random.OneIn(10))
            return;
        await client.CallAsync(
            client.Random.OneIn(3) ? new LeaseRevokeRequest { ID = lease } : new UnlockRequest { Key = held.Key }
        );
    }

    /// <summary>Grants a lease with a key that nothing else changes, so that watchers see when it ends.</summary>
    public static async Task<long?> GrantAsync(Client client)
    {
        var grant = new LeaseGrantRequest { ID = Client.NewId(), TTL = client.Random.Next(2, 6) };
        if ((await client.CallAsync(grant)).Response is null)
            return null;
        var put = await client.CallAsync(Client.NewPut(Keys.Leased[$"{grant.ID}"], lease: grant.ID));
        return put.Response is null ? null : grant.ID;
    }
}
