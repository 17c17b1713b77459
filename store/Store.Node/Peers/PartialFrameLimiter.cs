using System.IO.Pipelines;

namespace Store.Node.Peers;

/// <summary>
/// Bounds the memory of partially received frames across all peer connections. At the limit it closes the connection
/// with the oldest partial frame, so a client that never completes its frames loses only its own connections.
/// </summary>
sealed class PartialFrameLimiter(long bytesMax)
{
    /// <summary>Room for the two largest frames that there can be.</summary>
    public static readonly PartialFrameLimiter All = new(2 * PeerFrames.EntriesBytesMax);

    readonly Lock gate = new();
    readonly HashSet<Part> parts = [];
    long bytes;
    long begun;

    /// <summary>Of one connection, for as long as it is read.</summary>
    public Part Of(PipeReader input) => new(this, input);

    void Hold(Part part, long arrived, bool isNext)
    {
        Part? oldest = null;
        lock (gate)
        {
            if (part.IsClosed)
                return;
            if (isNext || part.Bytes == 0)
                part.Begun = ++begun;
            Count(part, arrived);
            if (bytes > bytesMax && parts.MinBy(each => each.Begun) is { } found)
            {
                oldest = found;
                oldest.IsClosed = true;
                Count(oldest, 0);
            }
        }
        oldest?.Wake();
    }

    void Count(Part part, long arrived)
    {
        bytes += arrived - part.Bytes;
        part.Bytes = arrived;
        if (arrived == 0)
            parts.Remove(part);
        else
            parts.Add(part);
    }

    internal sealed class Part(PartialFrameLimiter all, PipeReader input) : IDisposable
    {
        volatile bool isClosed;

        public long Bytes { get; set; }

        /// <summary>Rises from frame to frame, over all connections.</summary>
        public long Begun { get; set; }

        public bool IsClosed
        {
            get => isClosed;
            set => isClosed = value;
        }

        /// <param name="arrived">Bytes that make no whole frame yet.</param>
        /// <param name="isNext">They are of another frame than those of the last call.</param>
        /// <exception cref="InvalidDataException">They were too many for too long.</exception>
        public void Hold(long arrived, bool isNext)
        {
            if (arrived != 0 || Bytes != 0)
                all.Hold(this, arrived, isNext);
            if (isClosed)
                throw new InvalidDataException("it leaves frames unfinished, and they fill the memory");
        }

        public void Wake() => input.CancelPendingRead();

        public void Dispose() => all.Hold(this, 0, isNext: false);
    }
}
