using System.Net;
using System.Net.Sockets;

namespace LocalCluster;

/// <summary>
/// Allocates unused loopback ports below the ephemeral range. Ephemeral ports are avoided, because an outgoing
/// connection could occupy one before the server binds it or while a member restarts. Set TEST_PORTS to change the
/// range (default: 25000-25999).
/// </summary>
public static class Ports
{
    const string EphemeralFile = "/proc/sys/net/ipv4/ip_local_port_range";

    static readonly Lock Gate = new();
    static readonly (int First, int Last) Range = ParseRange(
        Environment.GetEnvironmentVariable("TEST_PORTS") ?? "25000-25999"
    );

    // Test processes that run concurrently start at different offsets.
    static int next = Range.First + (int)((uint)Environment.ProcessId * 20 % (uint)(Range.Last - Range.First));

    public static int Allocate()
    {
        lock (Gate)
        {
            for (var attempt = Range.First; attempt <= Range.Last; attempt++)
            {
                var port = next;
                next = next >= Range.Last ? Range.First : next + 1;
                if (IsFree(port))
                    return port;
            }
        }
        throw new InvalidOperationException(
            $"No port in {Range.First}-{Range.Last} is free; stop the processes that use these ports, or set"
                + $" TEST_PORTS."
        );
    }

    static bool IsFree(int port)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    static (int First, int Last) ParseRange(string range)
    {
        var parts = range.Split('-');
        var (first, last) = (int.Parse(parts[0]), int.Parse(parts[1]));
        var ephemeral = File.Exists(EphemeralFile)
            ? int.Parse(File.ReadAllText(EphemeralFile).Split('\t', ' ')[0])
            : int.MaxValue;
        return last < ephemeral
            ? (first, last)
            : throw new InvalidOperationException(
                $"TEST_PORTS is {range}, but ephemeral ports start at {ephemeral}; use a lower range"
            );
    }
}
