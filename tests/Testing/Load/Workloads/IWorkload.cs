namespace Testing.Load;

/// <summary>
/// Creates requests and validates responses for <see cref="LoadLoop"/>. Each slot has at most one request in flight.
/// Implementations do not need to be thread-safe.
/// </summary>
public interface IWorkload
{
    /// <summary>The gRPC method path, such as "/etcdserverpb.KV/Put".</summary>
    string Path { get; }

    /// <summary>Writes the slot's next request message, without the gRPC prefix, and returns its length.</summary>
    int Write(int slot, Span<byte> to);

    /// <summary>Returns whether the response indicates success.</summary>
    /// <param name="head">The first bytes of the response message, at most 507.</param>
    /// <param name="length">The length of the whole message.</param>
    bool Accept(int slot, ReadOnlySpan<byte> head, int length);
}
