using System.Collections.Concurrent;

namespace Store.Rpc.FlowControl;

/// <summary>
/// The client identity to which all flow control limits apply. In order of preference, a client is identified by the
/// tenant, the authenticated user, the name in a verified client certificate, or the IP address.
/// </summary>
public sealed class Client(string name)
{
    public static readonly Client Anonymous = new("anonymous");

    readonly ConcurrentDictionary<FairLimiter, FairShare> shares = new(concurrencyLevel: 1, capacity: 3);
    int unstarted;
    int partialRequests;
    long chargedBytes;

    /// <summary>The name of the client, such as "user alice", "certificate api", or "address 10.0.0.7".</summary>
    public string Name => name;

    public bool IsTenant { get; init; }

    /// <summary>The user that the client's token or certificate names, if any.</summary>
    public string? User { get; init; }

    /// <summary>
    /// The number of requests that have been read from connections and are still waiting for a thread.
    /// </summary>
    public int Unstarted => Volatile.Read(ref unstarted);

    /// <summary>The number of requests that have started but whose message is incomplete.</summary>
    public int Partial => Volatile.Read(ref partialRequests);

    /// <summary>
    /// The memory that <see cref="ClientMemory"/> has charged to all connections of this client, in bytes.
    /// </summary>
    public long ChargedBytes
    {
        get => Volatile.Read(ref chargedBytes);
        set => Volatile.Write(ref chargedBytes, value);
    }

    /// <summary>
    /// The sum of <see cref="ConnectionUsage.UnreservedBytes"/>, protected by the lock of <see cref="ClientMemory"/>.
    /// </summary>
    internal long UnreservedBytes { get; set; }

    /// <summary>The timestamp of the most recent lookup of this client.</summary>
    public long LastSeenTimestamp { get; set; }

    public FairShare ShareOf(FairLimiter limiter) =>
        shares.GetOrAdd(limiter, static (_, isTenant) => new FairShare(isTenant), IsTenant);

    public void AddUnstarted(int requests) => Interlocked.Add(ref unstarted, requests);

    public void AddPartial(int requests) => Interlocked.Add(ref partialRequests, requests);
}
