using System.Net.Sockets;
using System.Text;
using Store.Tls;

namespace Store.Net.Listeners;

/// <summary>
/// Where `store debug` talks to a running member: a socket in its data directory, which nobody but the member's own
/// user may enter. So it needs no flag at the start, no
/// certificate and no password, and answers when the client ports do not.
/// </summary>
public static class DebugSocket
{
    public static string PathIn(string dataDirectory) => Path.Combine(Path.GetFullPath(dataDirectory), "debug.sock");

    /// <summary>Null where the path is too long for a socket.</summary>
    internal static UnixDomainSocketEndPoint? EndPointIn(string dataDirectory) =>
        PathIn(dataDirectory) is var path && Encoding.UTF8.GetByteCount(path) <= UnixSockets.PathBytesMax
            ? new(path)
            : null;

    /// <summary>The process of a member that was stopped (SIGSTOP): it takes connections, and never answers. Null when
    /// it is none.</summary>
    public static int? StoppedMember(string dataDirectory)
    {
        const int SocketLevel = 1,
            PeerCredentials = 17;
        if (EndPointIn(dataDirectory) is not { } endPoint)
            return null;
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            socket.Connect(endPoint);
            // Process, user and group of whoever listens.
            Span<byte> credentials = stackalloc byte[12];
            socket.GetRawSocketOption(SocketLevel, PeerCredentials, credentials);
            var process = BitConverter.ToInt32(credentials);
            var status = File.ReadAllText($"/proc/{process}/stat");
            return status[(status.LastIndexOf(')') + 2)..].StartsWith('T') ? process : null;
        }
        catch (Exception exception) when (exception is SocketException or IOException)
        {
            return null;
        }
    }

    /// <summary>What a running member answers.</summary>
    /// <exception cref="HttpRequestException">No member runs on the data directory.</exception>
    public static async Task<byte[]> AskAsync(string dataDirectory, string path, CancellationToken cancellationToken)
    {
        var endPoint = EndPointIn(dataDirectory) ?? throw new HttpRequestException("the path is too long for a socket");
        using var http = new HttpClient(
            new SocketsHttpHandler
            {
                // .NET would speak to the socket as to the proxy of ALL_PROXY.
                UseProxy = false,
                ConnectCallback = (_, token) => SocketDialer.ConnectAsync(endPoint, source: null, token),
            }
        )
        {
            Timeout = Timeout.InfiniteTimeSpan,
        };
        return await http.GetByteArrayAsync("http://localhost" + path, cancellationToken);
    }
}
