using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;

namespace Store.Simulation;

/// <summary>
/// Generates the commands of one client that change several keys at once, and the puts that create those keys.
/// </summary>
/// <param name="prefix">The prefix of the client's keys.</param>
/// <param name="granted">The leases that the client has been granted.</param>
/// <param name="value">Returns a new value.</param>
sealed class SliceWorkload(World world, string user, ByteString prefix, List<long> granted, Func<ByteString> value)
{
    /// <summary>The number of keys, which are named a to j and so precede the prefix of the role tenant.</summary>
    const int Keys = 10;

    Random Random => world.Random;

    ClusterModel Model => world.Committed.Model;

    bool IsRoot => user.Length == 0;

    public Command NextCommand() =>
        Random.Next(40) switch
        {
            < 2 => new() { DeleteRange = Delete(Key(Random.Next(Keys)), TenantWorkload.Key(prefix, "z")) },
            < 6 => new() { Txn = Transaction() },
            < 9 when IsRoot => new() { Restore = Restore() },
            9 when Random.Next(3) == 0 => new() { LeaseRevoke = new() { ID = PreferredLease() } },
            10 when !world.Options.Tenants && Model.LastRevoked is not 0 and var revoked => new()
            {
                LeaseGrant = new() { ID = revoked, TTL = 1 },
            },
            _ => new()
            {
                Put = new()
                {
                    Key = Key(Random.Next(Keys)),
                    Value = value(),
                    Lease = Random.Next(2) * PreferredLease(),
                },
            },
        };

    /// <summary>
    /// Returns the same lease until it ends, so that it has many keys, or 0 if there is none. Different users do not
    /// share a lease, because the model does not check the permissions for its keys.
    /// </summary>
    long PreferredLease() =>
        Model.LeasesOf(Model.Tenants.Of(user)).Find(lease => !world.Options.Tenants || granted.Contains(lease));

    DeleteRangeRequest Delete(ByteString from, ByteString to) =>
        new()
        {
            Key = from,
            RangeEnd = to,
            PrevKv = Random.Next(2) == 0,
        };

    /// <summary>
    /// Returns a transaction with deletions that may overlap, and reads and puts before, between and after them.
    /// </summary>
    TxnRequest Transaction()
    {
        var ranges = Enumerable.Range(0, Random.Next(1, 4)).Select(_ => Range()).ToList();
        RequestOp[] failure =
        [
            .. ranges.Select(range => new RequestOp { RequestDeleteRange = Delete(Key(range.From), Key(range.To)) }),
            new()
            {
                RequestRange = new() { Key = Key(0), RangeEnd = Key(Keys) },
            },
            new() { RequestRange = new() { Key = Key(Random.Next(Keys)) } },
        ];
        // The model computes the quota for only one put.
        var puts = Enumerable
            .Range(0, Keys)
            .Where(key => Random.Next(2) == 0 && !ranges.Exists(range => key >= range.From && key < range.To))
            .Take(IsRoot ? Keys : 1)
            .Select(key => new RequestOp
            {
                RequestPut = new() { Key = Key(key), Value = value() },
            });
        RequestOp[] success = [.. failure, .. puts];
        Random.Shuffle(success);
        var compared = Key(Random.Next(Keys));
        var compare = new Compare
        {
            Key = compared,
            Target = Compare.Types.CompareTarget.Mod,
            ModRevision = Model.Live.GetValueOrDefault(compared.ToStringUtf8())?.ModRevision ?? 0,
        };
        return new()
        {
            Compare = { compare },
            Success = { success },
            Failure = { failure },
        };
    }

    Restore Restore()
    {
        var (from, to) = Random.Next(2) == 0 ? (0, Keys) : Range();
        return new()
        {
            Key = Key(from),
            RangeEnd = Key(to),
            ToRevision = Math.Max(1, Model.Revision.Value - Random.Next(-1, 25)),
            PlannedRevision = Random.Next(4) == 0 ? Math.Max(1, Model.Revision.Value - Random.Next(4)) : 0,
            DeleteNew = Random.Next(2) == 0,
        };
    }

    (int From, int To) Range()
    {
        var from = Random.Next(Keys - 1);
        return (from, Random.Next(from + 2, Keys + 1));
    }

    ByteString Key(int number) => TenantWorkload.Key(prefix, $"{(char)('a' + number)}");
}
