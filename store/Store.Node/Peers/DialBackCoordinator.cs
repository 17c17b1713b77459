using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Security.Cryptography;
using Store.Raft;

namespace Store.Node.Peers;

/// <summary>
/// Opens a connection for requests or a snapshot to a peer that cannot be dialed, by asking the peer to dial this
/// member. The roles are then the usual ones: the member that asked is the client.
/// </summary>
/// <remarks>
/// The request names no address: the peer dials the URL that it knows, with the usual TLS and handshake checks. The
/// request carries a random nonce over an authenticated connection, and only the caller that presents it is accepted.
/// </remarks>
sealed class DialBackCoordinator(PeerNetwork network) : IAsyncDisposable
{
    /// <summary>Per peer, which needs one connection of each kind and may be replacing both.</summary>
    const int ServedMax = 8;

    readonly ConcurrentDictionary<(NodeId, PeerChannel, ulong), TaskCompletionSource<Stream>> expected = new();
    readonly Lock gate = new();
    readonly List<(NodeId Peer, Task Serving)> served = [];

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
        // Whichever side removes the entry decides, so an arriving connection always has an owner.
        if (!expected.TryRemove((peer, channel, nonce), out _))
            return await arrival.Task;
        cancellationToken.ThrowIfCancellationRequested();
        throw new IOException("the member cannot be dialed and did not dial back");
    }

    /// <summary>Hands an accepted connection to the request that waits for it. False if there is none.</summary>
    public bool TryComplete(PeerHandshake hello, Stream connection) =>
        expected.TryRemove((hello.From, hello.Channel, hello.DialBackNonce), out var arrival)
        && arrival.TrySetResult(connection);

    /// <summary>Dials the peer at its request, and serves the connection in the background.</summary>
    /// <exception cref="InvalidDataException">No member would send this request.</exception>
    public void Start(NodeId peer, ulong nonce, PeerChannel channel)
    {
        if (nonce == 0 || channel == PeerChannel.Messages || !Enum.IsDefined(channel))
            throw new InvalidDataException("invalid dial-back request");
        if (network.LinkTo(peer) is not { } link)
            return;
        lock (gate)
        {
            served.RemoveAll(each => each.Serving.IsCompleted);
            if (served.Count(each => each.Peer == peer) < ServedMax)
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
        catch (Exception e) when (PeerServer.EndsConnection(e))
        {
            network.ConnectionEnded(link.Id, e);
        }
        finally
        {
            await closed.CancelAsync();
        }
    }

    /// <summary>Waits for the served connections, which end with their links.</summary>
    public async ValueTask DisposeAsync()
    {
        Task all;
        lock (gate)
            all = Task.WhenAll(served.Select(each => each.Serving));
        await all.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
