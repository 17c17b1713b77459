using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Store.Net.Connections;

namespace Store.Net.Listeners;

/// <summary>
/// Waits for a client to send its first bytes, so that a silent or slow client stays pending in the
/// <see cref="ConnectionLimit"/>. No bytes are consumed from the pipe, and the next read returns immediately.
/// </summary>
public static class InitialRead
{
    /// <summary>
    /// The first byte of a TLS connection (the handshake record type). No HTTP request starts with this byte.
    /// </summary>
    public const byte HandshakeRecord = 0x16;
    const int RecordHeaderBytes = 5;

    /// <summary>
    /// Applies the connection limit to a plaintext listener. <see cref="TlsAcceptor"/> does the same for TLS listeners.
    /// </summary>
    public static void AdmitPlaintext(ListenOptions listen) =>
        listen.Use(next =>
            async connection =>
            {
                var slot = connection.Features.GetRequiredFeature<ConnectionSlot>();
                if (!await WaitForDataAsync(connection) || !await slot.AdmitAsync(ConnectionLimit.PlaintextBytes))
                    return;
                slot.ReleaseHandshakePermit();
                await next(connection);
            }
        );

    /// <summary>
    /// Starts a deadline that cancels pending reads on the connection's current transport when it expires.
    /// </summary>
    public static ReadDeadline StartDeadline(ConnectionContext connection, TimeSpan minTimeout) =>
        new(
            connection.Features.GetRequiredFeature<ConnectionSlot>(),
            minTimeout,
            connection.Transport.Input.CancelPendingRead,
            TimeProvider.System
        );

    /// <summary>
    /// Waits for any data. Returns <c>false</c> if none arrives within
    /// <see cref="SharedPort.ProtocolDetectionTimeout"/>.
    /// </summary>
    public static async Task<bool> WaitForDataAsync(ConnectionContext connection)
    {
        using var deadline = StartDeadline(connection, SharedPort.ProtocolDetectionTimeout);
        try
        {
            var read = await connection.Transport.Input.ReadAsync(CancellationToken.None);
            connection.Transport.Input.AdvanceTo(read.Buffer.Start);
            if (read.IsCanceled)
                LogTimeout(connection);
            return !read.IsCanceled && !read.Buffer.IsEmpty;
        }
        catch (Exception exception) when (exception is OperationCanceledException or IOException)
        {
            return false;
        }
    }

    internal static void LogTimeout(ConnectionContext connection) =>
        connection.Features.GetRequiredFeature<ConnectionSlot>().LogClose("the client sent no request in time");

    /// <summary>
    /// Waits for the complete first TLS record. Returns <c>false</c> if the connection closes or the deadline expires
    /// first.
    /// </summary>
    public static async Task<bool> WaitForClientHelloAsync(PipeReader input, CancellationToken cancellationToken) =>
        await PeekAsync<bool>(input, static buffer => IsCompleteRecord(buffer) ? true : null, cancellationToken)
        ?? false;

    /// <summary>
    /// Reads from the pipe without consuming any bytes until the <paramref name="recognize"/> callback returns a value.
    /// Returns <c>null</c> if the connection closes or the read is canceled first.
    /// </summary>
    public static async Task<T?> PeekAsync<T>(
        PipeReader input,
        Func<ReadOnlySequence<byte>, T?> recognize,
        CancellationToken cancellationToken
    )
        where T : struct
    {
        long seen = 0;
        while (true)
        {
            var read = await input.ReadAsync(cancellationToken);
            var buffer = read.Buffer;
            if (recognize(buffer) is { } result)
            {
                // Keep the examined position from the previous read, because it cannot move backward. The latest bytes
                // are beyond that position, so the next read returns immediately.
                input.AdvanceTo(buffer.Start, buffer.GetPosition(seen));
                return result;
            }

            seen = buffer.Length;
            input.AdvanceTo(buffer.Start, buffer.End);
            if (read.IsCompleted || read.IsCanceled)
                return null;
        }
    }

    /// <summary>
    /// Returns whether the buffer contains a complete TLS record (RFC 8446 §5.1). A typical ClientHello fits in one
    /// record. Returns <c>true</c> for data that is not TLS, which the handshake then rejects.
    /// </summary>
    static bool IsCompleteRecord(in ReadOnlySequence<byte> buffer)
    {
        Span<byte> header = stackalloc byte[RecordHeaderBytes];
        var count = (int)Math.Min(buffer.Length, RecordHeaderBytes);
        buffer.Slice(0, count).CopyTo(header);
        if (count > 0 && header[0] != HandshakeRecord)
            return true;
        return count == RecordHeaderBytes
            && buffer.Length >= RecordHeaderBytes + BinaryPrimitives.ReadUInt16BigEndian(header[3..]);
    }
}
