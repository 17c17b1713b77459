using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;

namespace Store.Config;

/// <summary>As in etcd, who listens on 0.0.0.0 and leaves the advertised URL as it is by default means this machine's
/// address, and not localhost: nobody else could reach the member there.</summary>
static class DefaultHost
{
    /// <param name="flag">Of the advertised URLs.</param>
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

    /// <summary>Where connections along the default route come from; null without one.</summary>
    public static IPAddress? Find()
    {
        // An address for documentation, to which nothing leads but the default route. Nothing is sent there: connecting
        // a UDP socket only has the system choose the route.
        var anywhere = new IPEndPoint(new IPAddress([203, 0, 113, 1]), 9);
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        try
        {
            socket.Connect(anywhere);
            return ((IPEndPoint)socket.LocalEndPoint!).Address;
        }
        catch (SocketException)
        {
            return null;
        }
    }
}
