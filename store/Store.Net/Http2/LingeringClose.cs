using System.IO.Pipelines;
using System.Net.Security;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Store.Net.Connections;

namespace Store.Net.Http2;

/// <summary>Connection middleware that lets the client close an HTTP/2 connection after a graceful GOAWAY.</summary>
/// <remarks>
/// Kestrel closes the socket as soon as the kernel has accepted the last response. A client that is still reading
/// sends window updates, which a closed socket rejects with a TCP reset, and the reset discards the unsent data. The
/// gRPC server in etcd waits for the same reason (RFC 9112 §9.6 describes the problem).
/// </remarks>
public static class LingeringClose
{
    /// <summary>The time that a client gets to read what the kernel has buffered.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    /// <summary>The limit on discarded input, which counts toward no client's share.</summary>
    const int MaxDiscardedBytes = 64 << 10;

    /// <param name="useHandshake">Adds the middleware up to the point at which the protocol is known.</param>
    public static void Use(ListenOptions listen, TimeProvider time, Action useHandshake)
    {
        listen.Use(next =>
            async connection =>
            {
                var input = new RetainedInput(connection.Transport);
                connection.Transport = input;
                connection.Features.Set(input);
                var lifetime = connection.Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>();
                await next(connection);
                if (input.IsHttp2 && lifetime.ConnectionClosedRequested.IsCancellationRequested)
                    await input.DiscardAsync(time);
            }
        );
        useHandshake();
        listen.Use(next =>
            connection =>
            {
                connection.Features.GetRequiredFeature<RetainedInput>().IsHttp2 = UsesHttp2(listen, connection);
                return next(connection);
            }
        );
    }

    /// <summary>
    /// Returns whether a connection uses HTTP/2. On a plaintext port, the connection preface has already selected the
    /// protocol.
    /// </summary>
    public static bool UsesHttp2(ListenOptions listen, ConnectionContext connection) =>
        connection.Features.Get<ISslStreamFeature>()?.SslStream is { } ssl
            ? ssl.NegotiatedApplicationProtocol == SslApplicationProtocol.Http2
            : listen.Protocols == HttpProtocols.Http2;

    /// <summary>The input of a socket, which stays readable until the connection is disposed.</summary>
    sealed class RetainedInput(IDuplexPipe transport) : CountingReader(transport)
    {
        bool hasEnded;

        public bool IsHttp2 { get; set; }

        [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
        public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
        {
            var result = await base.ReadAsync(cancellationToken);
            hasEnded = result.IsCompleted;
            return result;
        }

        public override void Complete(Exception? exception = null) { }

        public async Task DiscardAsync(TimeProvider time)
        {
            using var deadline = new CancellationTokenSource(Timeout, time);
            try
            {
                for (ConsumedBytes = 0; !hasEnded && ConsumedBytes < MaxDiscardedBytes; )
                    AdvanceTo((await ReadAsync(deadline.Token)).Buffer.End);
            }
            catch (Exception exception) when (exception is IOException or OperationCanceledException) { }
        }
    }
}
