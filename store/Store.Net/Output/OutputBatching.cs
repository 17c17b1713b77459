using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Store.Net.Output;

/// <summary>Connection middleware that sends responses in few TLS records and few system calls.</summary>
public static class OutputBatching
{
    /// <summary>
    /// Adds a <see cref="CorkedWriter"/> below the TLS layer and a <see cref="BatchingWriter"/> above it.
    /// </summary>
    /// <param name="useHandshake">Adds the middleware that admits a connection and, for TLS, encrypts it.</param>
    public static void Use(ListenOptions listen, Action useHandshake)
    {
        listen.Use(next =>
            connection =>
            {
                var socket = new CorkedWriter(connection.Transport.Output);
                connection.Features.Set(socket);
                connection.Transport = new Transport(connection.Transport.Input, socket);
                return next(connection);
            }
        );
        useHandshake();
        listen.Use(next => connection => BatchAsync(connection, next));
    }

    static async Task BatchAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var output = new BatchingWriter(
            connection.Transport.Output,
            connection.Features.GetRequiredFeature<CorkedWriter>(),
            connection.Features.GetRequiredFeature<IMemoryPoolFeature>().MemoryPool
        );
        connection.Transport = new Transport(connection.Transport.Input, output);
        try
        {
            await next(connection);
        }
        finally
        {
            await output.CompleteAsync();
            await output.Sent;
        }
    }

    sealed record Transport(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
