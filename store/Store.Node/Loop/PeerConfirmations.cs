using Store.Node.Configuration;
using Store.Node.Peers;
using Store.Raft;
using Store.State;

namespace Store.Node.Loop;

/// <summary>What the other members report about the cluster's right to serve as the primary of its sites.</summary>
public enum PeerVerdict
{
    /// <summary>No member that has responded is confirmed.</summary>
    Unconfirmed,

    /// <summary>A quorum runs a version that reports nothing, and that serves after a timeout in any case.</summary>
    Unknown,

    /// <summary>The cluster has been serving without this member.</summary>
    Confirmed,
}

/// <summary>
/// Lets a member that starts find out whether its cluster has kept serving. See docs/design/sites.md. This class is
/// thread-safe.
/// </summary>
public sealed class PeerConfirmations
{
    /// <summary>
    /// Version 0.1.0 stops at an unknown method. It ignores the body of a renewal, and rejects one for lease 0 with
    /// another error than those of <see cref="Respond"/>.
    /// </summary>
    static readonly PeerRpcRequest Query = new(PeerRpcMethod.RenewLease, Argument: 0, Body: new byte[] { 1 });

    readonly PeerNetwork network;
    readonly PublishedStatus status;
    readonly TimeSpan timeout;

    /// <summary>The term that the member had stored before it started.</summary>
    readonly Term storedTerm;

    volatile Func<bool>? isConfirmed;

    internal PeerConfirmations(PeerNetwork network, PublishedStatus status, NodeOptions options)
    {
        this.network = network;
        this.status = status;
        timeout = options.ElectionTimeout;
        storedTerm = status.Current.Term;
    }

    /// <summary>Whether this member is connected to another member that leads, or to a quorum.</summary>
    public bool IsConnected =>
        status.Current is var current
        && (network.IsConnected(current.Leader) || IsQuorum(id => id == current.Id || network.IsConnected(id)));

    /// <summary>Whether this member is confirmed, or <c>null</c> before <see cref="Report"/> is called.</summary>
    internal bool? Own => isConfirmed?.Invoke();

    /// <summary>Sets the source of this member's responses, which must not block.</summary>
    public void Report(Func<bool> isConfirmed) => this.isConfirmed = isConfirmed;

    public async Task<PeerVerdict> QueryAsync(CancellationToken canceled)
    {
        var before = status.Current;
        var others = before.Config.Voters.Where(id => id != before.Id);
        HashSet<NodeId> older = [];
        await foreach (var call in Task.WhenEach(others.Select(CallAsync)))
        {
            var (id, response) = await call;
            if (response is { Error: StoreError.None })
                return PeerVerdict.Confirmed;
            if (response is { Error: not StoreError.ClusterWaiting })
                older.Add(id);
        }
        // A leader loses its term when it restarts or loses its quorum.
        if (before.Term == storedTerm && older.Contains(before.Leader))
            return PeerVerdict.Confirmed;
        return IsQuorum(older.Contains) ? PeerVerdict.Unknown : PeerVerdict.Unconfirmed;

        async Task<(NodeId, PeerRpcResponse?)> CallAsync(NodeId id) =>
            (id, await network.CallAsync(id, Query, timeout, canceled));
    }

    internal static bool IsQuery(PeerRpcRequest request) =>
        request is { Method: PeerRpcMethod.RenewLease, Argument: 0, Body.IsEmpty: false };

    internal PeerRpcResponse Respond() => new(Own == true ? StoreError.None : StoreError.ClusterWaiting);

    bool IsQuorum(Func<NodeId, bool> includes) =>
        status.Current.Config.Voters is var voters && 2 * voters.Count(includes) > voters.Count;
}
