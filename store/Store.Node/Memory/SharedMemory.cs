using System.Runtime.InteropServices;

namespace Store.Node.Memory;

/// <summary>The size of a class of memory while others need none, and the size that it keeps when they do.</summary>
[StructLayout(LayoutKind.Auto)]
public readonly record struct Share(long Usual, long Min)
{
    internal long Extra => Usual - Min;
}

/// <summary>What the classes that cannot give memory back without a loss are using, in bytes.</summary>
/// <param name="State">The state, including the old versions of the key index.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct MemoryUsage(long State, long Connections, long Watchers);

/// <summary>The current limit of each class, in bytes.</summary>
[StructLayout(LayoutKind.Auto)]
public readonly record struct MemoryLimits(long Clients, long Connections, long Watchers, long Values);

/// <summary>
/// The memory that goes where the load needs it. Each class keeps its minimum. The rest goes to the state first, then
/// to requests, connections and watchers, and last to the value cache.
/// </summary>
/// <param name="Clients">The requests, streams and HTTP/2 buffers, and the watchers that find no other memory.</param>
/// <param name="Connections">The client connections, including their socket and TLS buffers.</param>
/// <param name="Values">The cache of each key's latest value. Recent events can keep as much again alive.</param>
public sealed record SharedMemory(long Total, Share Clients, Share Connections, Share Values)
{
    /// <summary>The memory that remains when every class has its minimum.</summary>
    public long Spare => Total - Clients.Min - Connections.Min - 2 * Values.Min;

    public MemoryLimits Divide(MemoryUsage used)
    {
        var left = Math.Max(0, Spare - used.State);
        // Requests fill their share within milliseconds, so it is set aside whether they use it or not.
        var clients = Math.Min(Clients.Extra, left / 2);
        left -= clients;
        // Connections take their usual share back from watchers. Beyond it, the first to come is served.
        var connections = Math.Max(Math.Min(Connections.Extra, left), left - used.Watchers);
        var watchers = Math.Max(0, left - Math.Max(0, used.Connections - Connections.Min));
        var values = Math.Clamp((watchers - used.Watchers) / 2, 0, Values.Extra);
        return new MemoryLimits(Clients.Min + clients, Connections.Min + connections, watchers, Values.Min + values);
    }
}
