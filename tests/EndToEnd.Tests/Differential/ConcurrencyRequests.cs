using Google.Protobuf;
using Store.Protocol.V3electionpb;
using Store.Protocol.V3lockpb;

namespace EndToEnd.Tests;

/// <summary>
/// Generates lock and election requests. Lock and election keys share the keyspace with all other keys, so a delete of
/// a wide range can remove a key while a client holds the lock or leads the election.
/// </summary>
sealed class ConcurrencyRequests(Random random)
{
    /// <summary>
    /// The lock or election name that sorts first. All lock and election keys sort between this name and "z".
    /// </summary>
    public static readonly ByteString FirstName = ByteString.CopyFromUtf8("lock");

    static readonly ByteString[] Names =
    [
        .. new[] { "lock", "mutex", "office", "vote" }.Select(ByteString.CopyFromUtf8),
    ];

    /// <summary>Returns a random lock or election step.</summary>
    /// <param name="lease">
    /// The lease ID to send. A request without a lease ID would get a 60-second lease, and the test result would then
    /// depend on when that lease expires.
    /// </param>
    public Step Next(ClientModel known, long lease) =>
        random.Next(100) switch
        {
            // With authentication enabled, only root can evict other waiters.
            < 30 when CanEvictWaiters(known) => new Step.Acquire(new LockRequest { Name = Name(), Lease = lease }),
            < 30 => new Step.Unary(new LeaderRequest { Name = Name() }),
            < 45 => new Step.Unary(new UnlockRequest { Key = Lock(known) }),
            < 65 when CanEvictWaiters(known) => new Step.Acquire(
                new CampaignRequest
                {
                    Name = Name(),
                    Lease = lease,
                    Value = Value(),
                }
            ),
            < 75 => new Step.Unary(new ProclaimRequest { Leader = PickLeaderKey(known), Value = Value() }),
            < 85 => new Step.Unary(new LeaderRequest { Name = Name() }),
            < 92 when CanEvictWaiters(known) => new Step.Observe(Name(), PickLeaderKey(known), Value()),
            _ => new Step.Unary(new ResignRequest { Leader = PickLeaderKey(known) }),
        };

    static bool CanEvictWaiters(ClientModel known) =>
        !known.AuthEnabled || known.AuthenticatedUsers.Contains(Concurrency.AdminUser);

    ByteString Name() => Names[random.Next(Names.Length)];

    ByteString Value() => ByteString.CopyFromUtf8($"v{random.Next(10)}");

    ByteString Lock(ClientModel known) =>
        known.Locks.Count > 0 ? known.Locks[^(1 + random.Next(Math.Min(4, known.Locks.Count)))] : Names[0];

    LeaderKey PickLeaderKey(ClientModel known) =>
        known.LeaderKeys.Count > 0
            ? known.LeaderKeys[^(1 + random.Next(Math.Min(4, known.LeaderKeys.Count)))]
            : new LeaderKey
            {
                Name = Names[2],
                Key = ByteString.CopyFromUtf8("office/7"),
                Lease = 7,
                Rev = 3,
            };
}
