using System.Buffers;
using System.IO.Pipelines;
using System.Threading.RateLimiting;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State;

namespace Store.Server;

/// <summary>Answers what other members ask this one. Each question is worked on by itself: a slow one keeps no other
/// waiting.</summary>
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
                FrameType.Request => AnswerAsync(new(payload), cancellationToken),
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
        catch (Exception e)
            when (e
                    is OperationCanceledException
                        or IOException
                        or InvalidDataException
                        or ObjectDisposedException
                        or InvalidOperationException
            )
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

    async Task<FrameBuffer> AnswerAsync(PayloadReader question, CancellationToken cancellationToken)
    {
        var answer = new FrameBuffer();
        answer.BeginFrame(FrameType.Response);
        answer.WriteLong(question.Long());
        switch ((PeerRpcMethod)question.Byte())
        {
            case PeerRpcMethod.RenewLease:
                var renewal = await loop.RenewHereAsync(new((long)question.Long()));
                answer.WriteText(renewal.Error.ToString());
                answer.WriteLong((ulong)renewal.TtlSeconds);
                break;
            case PeerRpcMethod.LeaseTimeToLive:
                Write(answer, await loop.TimeToLiveHereAsync(new((long)question.Long())));
                break;
            case PeerRpcMethod.ChangeMembership:
                var kind = (ConfigChangeKind)question.Byte();
                var change = MemberChange.Parser.ParseFrom(question.Bytes().Span);
                var reply = await loop.ChangeHereAsync(kind, change, cancellationToken);
                answer.WriteText(reply.Error.ToString());
                break;
            case PeerRpcMethod.HashKv:
                var hash = await loop.HashKvAsync(new((long)question.Long()), cancellationToken);
                answer.WriteText(hash.Error.ToString());
                answer.WriteLong(hash.Hash);
                answer.WriteLong((ulong)hash.Compacted.Value);
                break;
            case PeerRpcMethod.CompareContent:
                answer.WriteBool(await loop.CompareContentAsync(cancellationToken));
                break;
            default:
                throw new InvalidDataException("unknown question");
        }
        answer.EndFrame();
        return answer;
    }

    static void Write(FrameBuffer answer, LeaseRemaining remaining)
    {
        answer.WriteText(remaining.Error.ToString());
        answer.WriteLong((ulong)remaining.GrantedSeconds);
        answer.WriteLong((ulong)remaining.RemainingSeconds);
    }
}
