using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Store.Net;

/// <summary>
/// Handles Unix socket URLs such as unix:///run/store.sock, or unixs:// for TLS. As in etcd, everything after "://" is
/// the file path, which is relative to the working directory unless it starts with a slash.
/// </summary>
public static class UnixSockets
{
    /// <summary>The maximum length of a Unix socket path on Linux, in bytes.</summary>
    public const int MaxPathBytes = 107;

    public static bool IsUnix(string url) =>
        url.StartsWith("unix://", StringComparison.Ordinal) || url.StartsWith("unixs://", StringComparison.Ordinal);

    public static bool IsUnix(Uri url) => IsUnix(url.OriginalString);

    /// <summary>Returns the endpoint of a Unix socket URL, or <c>null</c> for other URLs.</summary>
    public static EndPoint? EndPointOf(Uri url) =>
        IsUnix(url) ? new UnixDomainSocketEndPoint(PathOf(url.OriginalString)) : null;

    /// <summary>Returns the endpoint of a file, or <c>null</c> if the path is too long for a Unix socket.</summary>
    internal static UnixDomainSocketEndPoint? EndPointAt(string path) =>
        Encoding.UTF8.GetByteCount(path) <= MaxPathBytes ? new(path) : null;

    public static int PathBytesOf(string url) => Encoding.UTF8.GetByteCount(PathOf(url));

    static string PathOf(string url) => url[(url.IndexOf("://", StringComparison.Ordinal) + "://".Length)..];

    /// <summary>
    /// Returns the URL to use in HTTP requests. A Unix socket URL maps to http://localhost or https://localhost.
    /// </summary>
    public static Uri HttpUrlOf(Uri url) =>
        IsUnix(url) ? new(url.Scheme == "unixs" ? "https://localhost" : "http://localhost") : url;

    /// <summary>
    /// Deletes a stale socket file left by a killed process, which would otherwise prevent binding. The file is kept if
    /// a process is still listening on it.
    /// </summary>
    public static void RemoveStale(EndPoint endPoint)
    {
        var file = endPoint.ToString()!;
        if (!File.Exists(file))
            return;
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            socket.Connect(endPoint);
        }
        catch (SocketException exception) when (exception.SocketErrorCode == SocketError.ConnectionRefused)
        {
            File.Delete(file);
        }
    }
}
