using System.IO.Pipelines;

namespace Store.Node.Peers;

/// <summary>
/// Limits the memory used by partially received frames across all peer connections. When the limit is exceeded, the
/// connection with the oldest partial frame is closed. A client that never completes its frames therefore loses only
/// its own connections.
/// </summary>
sealed class PartialFrameLimiter(long maxBytes)
{
    /// <summary>The process-wide limiter, which allows two frames of the maximum size.</summary>
    public static readonly PartialFrameLimiter Shared = new(2 * PeerFrames.MaxEntriesFrameBytes);

    readonly Lock gate = new();
    readonly HashSet<Registration> parts = [];
    long bytes;
    long lastSequence;

    /// <summary>Registers a connection. Dispose the result when the connection is no longer being read.</summary>
    public Registration Register(PipeReader input) => new(this, input);

    void Update(Registration part, long partialBytes, bool isNewFrame)
    {
        Registration? oldest = null;
        lock (gate)
        {
            if (part.IsClosed)
                return;
            if (isNewFrame || part.Bytes == 0)
                part.Sequence = ++lastSequence;
            SetBytes(part, partialBytes);
            if (bytes > maxBytes && parts.MinBy(each => each.Sequence) is { } found)
            {
                oldest = found;
                oldest.IsClosed = true;
                SetBytes(oldest, 0);
            }
        }
        oldest?.Wake();
    }

    void SetBytes(Registration part, long partialBytes)
    {
        bytes += partialBytes - part.Bytes;
        part.Bytes = partialBytes;
        if (partialBytes == 0)
            parts.Remove(part);
        else
            parts.Add(part);
    }

    internal sealed class Registration(PartialFrameLimiter limiter, PipeReader input) : IDisposable
    {
        volatile bool isClosed;

        public long Bytes { get; set; }

        /// <summary>
        /// The sequence number of this connection's partial frame. All connections share one sequence, so the lowest
        /// number identifies the oldest frame.
        /// </summary>
        public long Sequence { get; set; }

        public bool IsClosed
        {
            get => isClosed;
            set => isClosed = value;
        }

        /// <summary>Records the size of the connection's current partial frame.</summary>
        /// <param name="partialBytes">The number of received bytes that do not yet form a complete frame.</param>
        /// <param name="isNewFrame">Whether the bytes belong to a different frame than in the previous call.</param>
        /// <exception cref="InvalidDataException">
        /// The limit was exceeded, and this connection had the oldest partial frame.
        /// </exception>
        public void Update(long partialBytes, bool isNewFrame)
        {
            if (partialBytes != 0 || Bytes != 0)
                limiter.Update(this, partialBytes, isNewFrame);
            if (isClosed)
                throw new InvalidDataException("incomplete frames from the peer exceeded the memory limit");
        }

        public void Wake() => input.CancelPendingRead();

        public void Dispose() => limiter.Update(this, 0, isNewFrame: false);
    }
}
