using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Store.Net;

/// <summary>Urls such as unix:///run/store.sock, or unixs:// with TLS. As in etcd all that stands after the slashes is
/// the file's name, relative to the working directory without a leading one.</summary>
public static class UnixSockets
{
    /// <summary>Of a socket's path, on Linux.</summary>
    public const int PathBytesMax = 107;

    public static bool IsUnix(string url) =>
        url.StartsWith("unix://", StringComparison.Ordinal) || url.StartsWith("unixs://", StringComparison.Ordinal);

    public static bool IsUnix(Uri url) => IsUnix(url.OriginalString);

    /// <summary>Null for other urls.</summary>
    public static EndPoint? EndPointOf(Uri url) =>
        IsUnix(url) ? new UnixDomainSocketEndPoint(PathOf(url.OriginalString)) : null;

    public static int PathBytesOf(string url) => Encoding.UTF8.GetByteCount(PathOf(url));

    static string PathOf(string url) => url[(url.IndexOf("://", StringComparison.Ordinal) + "://".Length)..];

    /// <summary>For requests over HTTP: one that has a host, and perhaps TLS.</summary>
    public static Uri HttpUrlOf(Uri url) =>
        IsUnix(url) ? new(url.Scheme == "unixs" ? "https://localhost" : "http://localhost") : url;

    /// <summary>A process that was killed leaves its file, and nobody can bind to it again. One that still listens
    /// keeps it.</summary>
    public static void RemoveAbandoned(EndPoint endPoint)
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
