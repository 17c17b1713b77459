namespace Store.Rpc.FlowControl;

/// <summary>The memory of one connection at a point in time.</summary>
/// <param name="Bytes">All objects, buffers and reservations of the connection.</param>
/// <param name="UnreservedBytes">
/// The part of <paramref name="Bytes"/> that is request data beyond the reserved windows. It belongs to requests that
/// have yet to be admitted, that were just rejected, or that hold a permit of <see cref="ByteLimiter.Requests"/>.
/// </param>
readonly record struct ConnectionUsage(long Bytes, long UnreservedBytes, bool IsClosed)
{
    /// <summary>The memory that closing the connection would reclaim.</summary>
    public long OpenBytes => IsClosed ? 0 : Bytes;
}
