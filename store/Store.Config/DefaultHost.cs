using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;

namespace Store.Config;

/// <summary>
/// Determines the default advertised host. As in etcd, a member advertises the machine's address if it listens on
/// 0.0.0.0 and no advertised URL is configured. The default of localhost would be unreachable from other machines.
/// </summary>
static class DefaultHost
{
    /// <summary>
    /// Returns the URLs to advertise, replacing the default URL with the machine's address where that applies.
    /// </summary>
    /// <param name="flag">The name of the flag that sets the advertised URLs.</param>
    public static ImmutableArray<string> Advertise(
        string flag,
        ImmutableArray<string> advertised,
        ImmutableArray<Uri> listening,
        Lazy<IPAddress?> address
    ) =>
        advertised is [var only]
        && only == FlagTable.ByName[flag].Default
        && listening is [{ Host: "0.0.0.0" } first, ..]
        && address.Value is { } host
            ? [$"http://{host}:{first.Port}"]
            : advertised;

    /// <summary>Returns the source address of the default route, or <c>null</c> if there is no default route.</summary>
    public static IPAddress? Find()
    {
        // This address is reserved for documentation, so only the default route matches it. Connecting a UDP socket
        // selects a route without sending any packets.
        var probeTarget = new IPEndPoint(new IPAddress([203, 0, 113, 1]), 9);
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        try
        {
            socket.Connect(probeTarget);
            return ((IPEndPoint)socket.LocalEndPoint!).Address;
        }
        catch (SocketException)
        {
            return null;
        }
    }
}
