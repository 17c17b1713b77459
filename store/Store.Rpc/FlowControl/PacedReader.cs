using System.IO.Pipelines;
using Store.Net.Connections;

namespace Store.Rpc.FlowControl;

/// <summary>
/// Makes a connection take turns for the time that parsing its input takes. Kestrel keeps its thread for as long as
/// input is available, and TLS records, HTTP/2 frames and pipelined probes need no seat.
/// </summary>
sealed class PacedReader(IDuplexPipe transport, FairLimiter turns, Func<Client> client) : CountingReader(transport)
{
    const int BytesPerTurn = 16 << 10;

    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
        ConsumedBytes < BytesPerTurn ? base.ReadAsync(cancellationToken) : ReadInTurnAsync(cancellationToken);

    /// <remarks>
    /// The permit cannot be held during parsing, which may wait for the client. Holding it in the thread pool's queue
    /// suffices, because the backlog then waits in fair order instead of there.
    /// </remarks>
    async ValueTask<ReadResult> ReadInTurnAsync(CancellationToken cancellationToken)
    {
        ConsumedBytes = 0;
        using (await turns.AcquireAsync(client(), cost: 1, cancellationToken))
            await Task.Yield();
        return await base.ReadAsync(cancellationToken);
    }
}
