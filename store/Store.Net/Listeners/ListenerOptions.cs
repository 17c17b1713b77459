using System.Collections.Immutable;

namespace Store.Net.Listeners;

/// <summary>The addresses and limits of a member's client and metrics ports.</summary>
/// <param name="HttpUrls">
/// The URLs that serve only HTTP. If any are specified, <paramref name="ClientUrls"/> serve only gRPC.
/// </param>
/// <param name="ReusePort">Whether to set SO_REUSEPORT.</param>
/// <param name="ConnectionBytes">The memory budget of all client connections.</param>
/// <param name="SocketBufferBytes">The read buffer limit of each connection.</param>
/// <param name="UnixSocketMode">The file permissions of Unix sockets.</param>
public sealed record ListenerOptions(
    ImmutableArray<Uri> ClientUrls,
    ImmutableArray<Uri> HttpUrls,
    ImmutableArray<Uri> MetricsUrls,
    bool ReusePort,
    long ConnectionBytes,
    long SocketBufferBytes,
    UnixFileMode UnixSocketMode
);
