using System.Buffers;
using System.IO.Pipelines;
using Store.Raft;

namespace Store.Server;

/// <summary>
/// One member's messages coming in: decoded on the connection's thread, handed to the loop in batches as they came over
/// the wire. Answers may go back the same way: a member that lags behind knows no address of the leader yet, or an old
/// one, and learns the new one only from the log that the leader sends when it is answered.
/// </summary>
sealed class PeerInbox(
    PeerNetwork network,
    PeerHandshake hello,
    PipeWriter output,
    Action<IReadOnlyList<Message>> received
)
{
    readonly FrameBuffer outgoing = new();
    readonly Lock gate = new();
    readonly Tally bytesReceived = PeerNetwork.BytesReceivedFrom(hello.From);
    List<Message> batch = [];
    Task sending = Task.CompletedTask;
    bool ended;
    long bytes;

    public async Task RunAsync(PipeReader input, CancellationToken cancellationToken)
    {
        if (hello.TakesAnswers)
            network.Attach(hello.From, this);
        try
        {
            await PeerFrames.ReadAsync(input, Take, HandOver, cancellationToken);
        }
        finally
        {
            network.Detach(hello.From, this);
            lock (gate)
                ended = true;
        }
    }

    /// <summary>Called by the loop's thread. An answer that the connection does not take at once is dropped: Raft
    /// repairs what is lost.</summary>
    public void Answer(Message message)
    {
        lock (gate)
        {
            MessageCodec.Write(outgoing, message);
            Send();
        }
    }

    bool Take(FrameType type, ReadOnlyMemory<byte> payload)
    {
        bytes += payload.Length + FrameBuffer.HeaderBytes + 1;
        if (type == FrameType.Ping)
        {
            lock (gate)
            {
                outgoing.BeginFrame(FrameType.Pong);
                outgoing.WriteLong(new PayloadReader(payload).Long());
                outgoing.EndFrame();
            }
        }
        else if (network.Lies.Read(type, payload, hello.From, network.Self) is { } message)
        {
            batch.Add(message);
        }
        return true;
    }

    void HandOver()
    {
        if (batch.Count > 0)
        {
            received(batch);
            batch = [];
        }
        lock (gate)
            Send();
        bytesReceived.Add(bytes);
        bytes = 0;
    }

    /// <summary>Not awaited: a few bytes a second, and a peer that does not read them is found dead by its own
    /// pings.</summary>
    void Send()
    {
        if (outgoing.Count == 0)
            return;
        if (!ended && sending.IsCompleted)
        {
            output.Write(outgoing.Written);
            sending = output.FlushAsync().AsTask();
        }
        outgoing.Clear();
    }
}
