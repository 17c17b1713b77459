using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Store.Net.Connections;

namespace Store.Net.Listeners;

/// <summary>Waits for a client to speak, so that a silent or slow one stays pending in the
/// <see cref="ConnectionLimit"/>. Every byte stays in the pipe, and the next read returns at once.</summary>
public static class FirstBytes
{
    /// <summary>The first byte of a TLS connection. No HTTP request starts with it.</summary>
    public const byte HandshakeRecord = 0x16;
    const int RecordHeaderBytes = 5;

    /// <summary>Admits the connections of a plaintext listener. <see cref="TlsAcceptor"/> does it for TLS.</summary>
    public static void AdmitPlaintext(ListenOptions listen) =>
        listen.Use(next =>
            async connection =>
            {
                var slot = connection.Features.GetRequiredFeature<ConnectionSlot>();
                if (!await AnyAsync(connection) || !await slot.AdmitAsync(ConnectionLimit.PlaintextBytes))
                    return;
                slot.EndTurn();
                await next(connection);
            }
        );

    /// <summary>Starts a deadline that cancels the reads from the connection's current transport.</summary>
    public static ReadDeadline Deadline(ConnectionContext connection, TimeSpan least) =>
        new(
            connection.Features.GetRequiredFeature<ConnectionSlot>(),
            least,
            connection.Transport.Input.CancelPendingRead,
            TimeProvider.System
        );

    /// <summary>False if nothing arrives within <see cref="SharedPort.RecognitionTimeMax"/>.</summary>
    public static async Task<bool> AnyAsync(ConnectionContext connection)
    {
        using var deadline = Deadline(connection, SharedPort.RecognitionTimeMax);
        try
        {
            var read = await connection.Transport.Input.ReadAsync(CancellationToken.None);
            connection.Transport.Input.AdvanceTo(read.Buffer.Start);
            return !read.IsCanceled && !read.Buffer.IsEmpty;
        }
        catch (Exception exception) when (exception is OperationCanceledException or IOException)
        {
            return false;
        }
    }

    /// <summary>Waits for the whole first TLS record. False if the connection or the deadline ends first.</summary>
    public static async Task<bool> ClientHelloAsync(PipeReader input, CancellationToken cancellationToken) =>
        await PeekAsync<bool>(input, static buffer => IsWholeRecord(buffer) ? true : null, cancellationToken) ?? false;

    /// <summary>Reads until <paramref name="recognize"/> returns a value. Null if the connection ends or the read is
    /// canceled first.</summary>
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
                // Examined bytes cannot be taken back, but the deciding ones came after them.
                input.AdvanceTo(buffer.Start, buffer.GetPosition(seen));
                return result;
            }

            seen = buffer.Length;
            input.AdvanceTo(buffer.Start, buffer.End);
            if (read.IsCompleted || read.IsCanceled)
                return null;
        }
    }

    /// <summary>One record (RFC 8446 §5.1) holds every usual ClientHello. Other data is left for the handshake to
    /// reject.</summary>
    static bool IsWholeRecord(in ReadOnlySequence<byte> buffer)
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
