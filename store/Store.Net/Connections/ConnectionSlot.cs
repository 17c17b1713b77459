using System.Net;
using Microsoft.AspNetCore.Connections;

namespace Store.Net.Connections;

/// <summary>One connection's place in a <see cref="ConnectionLimit"/>. It is a feature of the connection.</summary>
public sealed class ConnectionSlot(ConnectionLimit limit, ConnectionContext connection)
{
    const int IPv6NetworkBytes = 8;

    /// <summary>The remote address. For IPv6 it is the /64 network, since one client has all of it.</summary>
    public IPAddress Source { get; } = SourceOf(connection.RemoteEndPoint);

    public ConnectionActivity Use { get; } = new();

    /// <summary>The connections that existed when this one was accepted, and all that were accepted since.</summary>
    public long OtherConnections => limit.Accepted - ClosedBefore - 1;

    // The limit changes the following under its lock.
    internal TaskCompletionSource<bool> Admitted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    internal long ClosedBefore { get; set; }

    internal int Bytes { get; set; }

    internal bool HasTurn { get; set; }

    internal LinkedListNode<ConnectionSlot>? Pending { get; set; }

    internal LinkedListNode<ConnectionSlot>? Waiting { get; set; }

    internal LinkedListNode<ConnectionSlot>? Open { get; set; }

    internal LinkedListNode<ConnectionSlot>? Swept { get; set; }

    /// <summary>Waits until there is memory for the connection and a turn to start it. Call <see cref="EndTurn"/> once
    /// the CPU-bound start is over.</summary>
    /// <param name="bytes">What the connection takes once it is open.</param>
    /// <returns>False if the connection was closed first.</returns>
    public async Task<bool> AdmitAsync(int bytes)
    {
        limit.Enqueue(this, bytes);
        if (Admitted.Task.IsCompleted)
            return await Admitted.Task;
        var isAdmitted = await Admitted.Task;
        // Through the global queue: a chain of handshakes on one thread's own queue would starve open connections.
        await Task.Yield();
        return isAdmitted;
    }

    /// <summary>Idempotent.</summary>
    public void EndTurn() => limit.EndTurn(this);

    internal void Release() => limit.Release(this);

    internal void Abort() => connection.Abort(new ConnectionAbortedException("too many connections"));

    static IPAddress SourceOf(EndPoint? remote)
    {
        if (remote is not IPEndPoint { Address: var address })
            return IPAddress.None;
        if (address.IsIPv4MappedToIPv6)
            return address.MapToIPv4();
        var bytes = address.GetAddressBytes();
        bytes.AsSpan(Math.Min(IPv6NetworkBytes, bytes.Length)).Clear();
        return new(bytes);
    }
}
