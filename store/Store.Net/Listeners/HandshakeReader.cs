using System.IO.Pipelines;
using Store.Net.Connections;

namespace Store.Net.Listeners;

/// <summary>
/// Bounds the cost of a client's certificates until it is disposed. <c>SslStream</c> parses and validates them as soon
/// as a read returns, before any callback runs, and a crafted chain takes megabytes and up to a second.
/// </summary>
/// <param name="admits">Returns whether a handshake may continue after the given number of bytes.</param>
sealed class HandshakeReader(IDuplexPipe transport, Func<long, bool> admits, HandshakeTurn? takeTurn)
    : CountingReader(transport),
        IDisposable
{
    IDisposable? turn;
    bool isDone;

    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
        isDone ? base.ReadAsync(cancellationToken) : ReadInTurnAsync(cancellationToken);

    public void Dispose()
    {
        isDone = true;
        EndTurn();
    }

    async ValueTask<ReadResult> ReadInTurnAsync(CancellationToken cancellationToken)
    {
        if (!admits(ConsumedBytes))
            throw new IOException("the handshake is too large");
        var read = base.ReadAsync(cancellationToken);
        if (read.IsCompleted || takeTurn is null)
            return await read;
        EndTurn();
        var result = await read;
        turn = await takeTurn();
        return result;
    }

    void EndTurn()
    {
        turn?.Dispose();
        turn = null;
    }
}

/// <summary>
/// A connection feature that waits for a permit to continue a handshake. The permit is never held while the handshake
/// waits for input.
/// </summary>
public delegate ValueTask<IDisposable> HandshakeTurn();
