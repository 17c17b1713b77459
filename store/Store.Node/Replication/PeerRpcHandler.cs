using System.Buffers;
using System.IO.Pipelines;
using System.Threading.RateLimiting;
using Store.Node.Peers;

namespace Store.Node.Replication;

/// <summary>
/// Serves the requests of one peer connection concurrently, so that a slow request does not delay others.
/// </summary>
sealed class PeerRpcHandler(ReplicaLoop loop)
{
    /// <summary>What the questions of one connection and their answers may take. Who reads no answers is not read
    /// either.</summary>
    const int BytesMax = 8 << 20;

    /// <summary>A <see cref="FrameBuffer"/> takes so much for the shortest answer.</summary>
    const int AnswerBytes = 16 << 10;

    public async Task ServeAsync(PipeReader input, PipeWriter output, CancellationToken cancellationToken)
    {
        // The loop below is the only caller that waits.
        using var memory = new ConcurrencyLimiter(new() { PermitLimit = BytesMax, QueueLimit = BytesMax });
        using var writing = new SemaphoreSlim(1, 1);
        await foreach (var (type, payload) in PeerFrames.EnumerateAsync(input, cancellationToken))
        {
            var place = await memory.AcquireAsync(Math.Min(BytesMax, AnswerBytes + payload.Length), cancellationToken);
            var answer = type switch
            {
                FrameType.Request => RespondAsync(payload, cancellationToken),
                FrameType.Ping => Task.FromResult(Pong()),
                _ => throw new InvalidDataException($"unexpected frame {type}"),
            };
            _ = SendAsync(answer, place, output, writing, cancellationToken);
        }
    }

    async Task SendAsync(
        Task<FrameBuffer> answer,
        RateLimitLease place,
        PipeWriter output,
        SemaphoreSlim writing,
        CancellationToken cancellationToken
    )
    {
        using var held = place;
        try
        {
            var frame = await answer;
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
        catch (Exception e) when (e is InvalidOperationException || PeerServer.EndsConnection(e))
        {
            // The connection is gone: the asker finds that out by itself.
        }
        catch (Exception e)
        {
            // Nobody foresaw it, and whoever asked would wait in vain.
            loop.Failed(e);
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
        var response = await loop.HandleAsync(request, cancellationToken);
        var frame = new FrameBuffer();
        frame.BeginFrame(FrameType.Response);
        response.Write(frame, number);
        frame.EndFrame();
        return frame;
    }
}
