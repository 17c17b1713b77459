using System.Buffers;
using System.IO.Pipelines;
using System.Threading.RateLimiting;
using Store.Node.Peers;

namespace Store.Node.Loop;

/// <summary>
/// Serves the requests of one peer connection concurrently, so that a slow request does not delay others.
/// </summary>
sealed class PeerRpcHandler(PeerRpcRouter router, Action<Exception> failed)
{
    /// <summary>
    /// The memory limit for the requests and responses of one connection. If the peer stops reading responses, the
    /// handler stops reading requests when this limit is reached.
    /// </summary>
    const int MaxBytes = 8 << 20;

    /// <summary>The memory that a <see cref="FrameBuffer"/> uses for even the shortest response.</summary>
    const int MinResponseBytes = 16 << 10;

    public async Task ServeAsync(PipeReader input, PipeWriter output, CancellationToken cancellationToken)
    {
        // Only the loop below waits for permits, so the queue needs room for only one request.
        using var memory = new ConcurrencyLimiter(new() { PermitLimit = MaxBytes, QueueLimit = MaxBytes });
        using var writing = new SemaphoreSlim(1, 1);
        await foreach (var (type, payload) in PeerFrames.EnumerateAsync(input, cancellationToken))
        {
            var lease = await memory.AcquireAsync(
                Math.Min(MaxBytes, MinResponseBytes + payload.Length),
                cancellationToken
            );
            var pendingResponse = type switch
            {
                FrameType.Request => RespondAsync(payload, cancellationToken),
                FrameType.Ping => Task.FromResult(Pong()),
                _ => throw new InvalidDataException($"unexpected frame {type}"),
            };
            _ = SendAsync(pendingResponse, lease, output, writing, cancellationToken);
        }
    }

    async Task SendAsync(
        Task<FrameBuffer> pendingResponse,
        RateLimitLease lease,
        PipeWriter output,
        SemaphoreSlim writing,
        CancellationToken cancellationToken
    )
    {
        using var held = lease;
        try
        {
            var frame = await pendingResponse;
            await writing.WaitAsync(cancellationToken);
            try
            {
                output.Write(frame.Written);
                await output.FlushAsync(cancellationToken);
            }
            finally
            {
                writing.Release();
            }
        }
        catch (Exception e) when (e is InvalidOperationException || PeerServer.IsConnectionClosure(e))
        {
            // The connection is closed, which the caller detects on its side.
        }
        catch (Exception e)
        {
            // Stop the member, because the exception is unexpected and the caller would otherwise never receive a
            // response.
            failed(e);
        }
    }

    static FrameBuffer Pong()
    {
        var pong = new FrameBuffer();
        pong.BeginFrame(FrameType.Pong);
        pong.EndFrame();
        return pong;
    }

    async Task<FrameBuffer> RespondAsync(ReadOnlyMemory<byte> payload, CancellationToken cancellationToken)
    {
        var (number, request) = PeerRpcRequest.Decode(payload);
        var response = await router.HandleAsync(request, cancellationToken);
        var frame = new FrameBuffer();
        frame.BeginFrame(FrameType.Response);
        response.Write(frame, number);
        frame.EndFrame();
        return frame;
    }
}
