using System.Globalization;
using System.Net;

namespace Store.Net.Connections;

/// <summary>Reads the kernel's list of the TCP sockets in this network namespace. See proc_net(5).</summary>
static class TcpTable
{
    const string Established = "01";

    /// <summary>Returns the user who owns the client's end of a connection, or <c>null</c> if there is none.</summary>
    public static uint? FindOwner(IPEndPoint client, IPEndPoint server) =>
        // The kernel can skip a row if the table changes while it is being read.
        Search(client, server) ?? Search(client, server);

    /// <remarks>
    /// A socket that its process has closed has no inode, and is listed as root's. It must not match, because its last
    /// request may still be waiting to be served.
    /// </remarks>
    static uint? SearchRows(IEnumerable<string> rows, IPEndPoint client, IPEndPoint server)
    {
        var (from, to) = (Format(client), Format(server));
        foreach (var row in rows.Where(row => row.Contains(from, StringComparison.Ordinal)))
            if (
                row.Split(' ', StringSplitOptions.RemoveEmptyEntries)
                    is [_, var local, var remote, Established, _, _, _, var user, _, not "0", ..]
                && (local, remote) == (from, to)
            )
                return uint.Parse(user, CultureInfo.InvariantCulture);
        return null;
    }

    /// <summary>An IPv4 connection is in the IPv6 table if the client uses a dual-stack socket.</summary>
    static uint? Search(IPEndPoint client, IPEndPoint server) =>
        SearchFile("/proc/self/net/tcp", client, server)
        ?? SearchFile("/proc/self/net/tcp6", AsIPv6(client), AsIPv6(server));

    static uint? SearchFile(string path, IPEndPoint client, IPEndPoint server)
    {
        try
        {
            return SearchRows(File.ReadLines(path), client, server);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    static IPEndPoint AsIPv6(IPEndPoint endPoint) => new(endPoint.Address.MapToIPv6(), endPoint.Port);

    /// <summary>The kernel prints an address as 32-bit words in the host's byte order.</summary>
    static string Format(IPEndPoint endPoint)
    {
        var words = endPoint.Address.GetAddressBytes().Chunk(4).Select(word => $"{BitConverter.ToUInt32(word):X8}");
        return $"{string.Concat(words)}:{endPoint.Port:X4}";
    }
}
