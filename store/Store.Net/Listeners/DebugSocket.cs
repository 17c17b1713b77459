using System.Net.Sockets;
using Store.Net.Connections;
using Store.Tls;

namespace Store.Net.Listeners;

/// <summary>
/// Provides access to the Unix socket through which <c>store debug</c> communicates with a running member. The socket
/// is in the data directory, which only the member's user can access. It therefore needs no flag, certificate or
/// password, and it remains available when the client ports are unresponsive.
/// </summary>
public static class DebugSocket
{
    public static string PathIn(string dataDirectory) => Path.Combine(Path.GetFullPath(dataDirectory), "debug.sock");

    /// <summary>Returns the socket's endpoint, or <c>null</c> if the path is too long for a Unix socket.</summary>
    internal static UnixDomainSocketEndPoint? EndPointIn(string dataDirectory) =>
        UnixSockets.EndPointAt(PathIn(dataDirectory));

    /// <summary>
    /// Returns the process ID of the member if it is suspended (SIGSTOP), or <c>null</c> otherwise. A suspended member
    /// accepts connections but never responds.
    /// </summary>
    public static int? FindSuspendedProcess(string dataDirectory)
    {
        if (EndPointIn(dataDirectory) is not { } endPoint)
            return null;
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            socket.Connect(endPoint);
            if (ConnectionOrigin.CredentialsOf(socket) is not var (process, _))
                return null;
            var status = File.ReadAllText($"/proc/{process}/stat");
            return status[(status.LastIndexOf(')') + 2)..].StartsWith('T') ? process : null;
        }
        catch (Exception exception) when (exception is SocketException or IOException)
        {
            return null;
        }
    }

    /// <summary>Sends a GET request to the running member and returns the response body.</summary>
    /// <exception cref="HttpRequestException">No member is running in the data directory.</exception>
    public static async Task<byte[]> GetAsync(string dataDirectory, string path, CancellationToken cancellationToken)
    {
        var endPoint = EndPointIn(dataDirectory)
            ?? throw new HttpRequestException("the path is too long for a Unix socket");
        using var http = new HttpClient(
            new SocketsHttpHandler
            {
                // Disable the proxy, because .NET would otherwise treat the debug socket as the proxy that ALL_PROXY
                // specifies.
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
