using System.Collections.Concurrent;

namespace Store.Rpc.FlowControl;

/// <summary>
/// The identity that all limits apply to: the authenticated user, else the name in a verified certificate, else the IP
/// address.
/// </summary>
public sealed class Client(string name)
{
    public static readonly Client Anonymous = new("nobody");

    readonly ConcurrentDictionary<FairLimiter, FairShare> shares = new(concurrencyLevel: 1, capacity: 3);
    int unstarted;
    int partialRequests;
    long heldBytes;

    /// <summary>"user alice", "certificate api", "address 10.0.0.7".</summary>
    public string Name => name;

    /// <summary>Requests that were read from connections and still wait for a thread.</summary>
    public int Unstarted => Volatile.Read(ref unstarted);

    /// <summary>Requests that have started, but whose message is incomplete.</summary>
    public int Partial => Volatile.Read(ref partialRequests);

    /// <summary>What <see cref="ClientMemory"/> counts for all of its connections.</summary>
    public long HeldBytes
    {
        get => Volatile.Read(ref heldBytes);
        set => Volatile.Write(ref heldBytes, value);
    }

    /// <summary>When the client was last looked up.</summary>
    public long SeenAt { get; set; }

    public FairShare ShareOf(FairLimiter limiter) => shares.GetOrAdd(limiter, static _ => new());

    public void AddUnstarted(int requests) => Interlocked.Add(ref unstarted, requests);

    public void AddPartial(int requests) => Interlocked.Add(ref partialRequests, requests);
}
