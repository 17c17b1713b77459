using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Security.Cryptography;
using Store.Raft;

namespace Store.Node.Peers;

/// <summary>
/// Opens an RPC or snapshot connection to a peer that cannot be dialed, by having the peer dial this member instead.
/// The member that requested the connection still acts as the client.
/// </summary>
/// <remarks>
/// The dial-back request contains no address. The peer dials the URL that it already knows, with the usual TLS and
/// handshake checks. The request is sent over an authenticated connection and carries a random nonce. The new
/// connection is accepted only if it presents this nonce.
/// </remarks>
sealed class DialBackCoordinator(PeerNetwork network) : IAsyncDisposable
{
    /// <summary>
    /// The maximum number of dial-back connections served per peer. A peer needs one connection of each kind and may be
    /// replacing both.
    /// </summary>
    const int MaxConnectionsPerPeer = 8;

    readonly ConcurrentDictionary<(NodeId, PeerChannel, ulong), TaskCompletionSource<Stream>> expected = new();
    readonly Lock gate = new();
    readonly List<(NodeId Peer, Task Serving)> served = [];

    /// <summary>Requests a dial-back from the peer and waits for the connection.</summary>
    /// <exception cref="IOException">The peer did not connect in time.</exception>
    public async Task<Stream> RequestAsync(
        NodeId peer,
        PeerChannel channel,
        PeerConnection messages,
        CancellationToken cancellationToken
    )
    {
        var nonce = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))) | 1;
        var arrival = expected[(peer, channel, nonce)] = new(TaskCreationOptions.RunContinuationsAsynchronously);
        messages.RequestDialBack(channel, nonce);
        await ((Task)arrival.Task.WaitAsync(PeerDialer.DialTimeout, network.Time, cancellationToken)).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing
        );
        // The timeout can race with an incoming connection. If TryComplete removed the entry first, use its connection
        // so that the connection is not leaked.
        if (!expected.TryRemove((peer, channel, nonce), out _))
            return await arrival.Task;
        cancellationToken.ThrowIfCancellationRequested();
        throw new IOException("the member cannot be reached directly and did not open a reverse connection");
    }

    /// <summary>
    /// Passes an accepted connection to the pending dial-back request. Returns <c>false</c> if no request matches.
    /// </summary>
    public bool TryComplete(PeerHandshake hello, Stream connection) =>
        expected.TryRemove((hello.From, hello.Channel, hello.DialBackNonce), out var arrival)
        && arrival.TrySetResult(connection);

    /// <summary>Dials the peer at its request and serves the connection in the background.</summary>
    /// <exception cref="InvalidDataException">The request is invalid.</exception>
    public void Start(NodeId peer, ulong nonce, PeerChannel channel)
    {
        if (nonce == 0 || channel == PeerChannel.Messages || !Enum.IsDefined(channel))
            throw new InvalidDataException("invalid dial-back request");
        if (network.LinkTo(peer) is not { } link)
            return;
        lock (gate)
        {
            served.RemoveAll(each => each.Serving.IsCompleted);
            if (served.Count(each => each.Peer == peer) < MaxConnectionsPerPeer)
                served.Add((peer, Task.Run(() => DialAndServeAsync(link, nonce, channel), link.Stopping)));
        }
    }

    async Task DialAndServeAsync(PeerLink link, ulong nonce, PeerChannel channel)
    {
        using var closed = CancellationTokenSource.CreateLinkedTokenSource(link.Stopping);
        var url = link.ConnectedUrl ?? link.Urls[0];
        try
        {
            var dialed = await network.Dialer.DialAsync(url, link.Id, channel, closed.Token, nonce);
            await using var stream = dialed.Stream;
            if (stream is null)
                return;
            var input = PipeReader.Create(stream, PeerDialer.ReaderOptions);
            await network.ServeChannel(link.Id, channel, input, PipeWriter.Create(stream), closed.Token);
        }
        catch (Exception e) when (PeerServer.IsConnectionClosure(e))
        {
            network.ConnectionClosed(link.Id, e);
        }
        finally
        {
            await closed.CancelAsync();
        }
    }

    /// <summary>
    /// Waits until all dial-back connections have closed. Each connection closes when its peer link stops.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        Task all;
        lock (gate)
            all = Task.WhenAll(served.Select(each => each.Serving));
        await all.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
