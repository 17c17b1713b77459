using System.Diagnostics;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging;
using Store.Net.Certificates;
using Store.Net.Connections;
using Store.Telemetry.Throttling;
using Store.Tls;

namespace Store.Net.Listeners;

/// <summary>
/// Adds TLS to a listener. Every listener goes through the same checks here (GHSA-3wh4-j44w-pg92 was a listener that
/// skipped them).
/// </summary>
/// <param name="side">"client" or "peer", for the log.</param>
public sealed class TlsAcceptor(CertificateStore certificates, string side, ILogger logger)
{
    readonly TokenBucket rejections = TokenBucket.ForLogLines(TimeProvider.System);
    readonly TokenBucket abandonments = TokenBucket.ForLogLines(TimeProvider.System);

    /// <summary>Everything that is added to the listener afterwards sees the inside. ALPN offers what the listener's
    /// protocols say.</summary>
    public void Use(ListenOptions listen)
    {
        listen.Use(next => connection => HandshakeAsync(connection, next));
        listen.UseHttps(
            new TlsHandshakeCallbackOptions
            {
                OnConnection = context => ValueTask.FromResult(OptionsFor(context)),
                HandshakeTimeout = ReadDeadline.Longest,
            }
        );
        listen.Use(next => connection => AdmitAsync(connection, next));
    }

    SslServerAuthenticationOptions OptionsFor(TlsHandshakeCallbackContext context)
    {
        var connection = context.Connection;
        connection.Features.Get<Handshake>()!.ServerName = context.ClientHelloInfo.ServerName;
        var material = certificates.Current;
        var options = new SslServerAuthenticationOptions
        {
            ServerCertificateContext = material.Server,
            EnabledSslProtocols = certificates.Options.Protocols,
            CipherSuitesPolicy = certificates.Suites,
            // A resumed session would carry a certificate that may have been revoked since.
            AllowTlsResume = false,
        };
        if (!certificates.Options.AsksForCertificate)
            return options;
        options.ClientCertificateRequired = true;
        options.CertificateChainPolicy = ChainValidator.Policy(material.TrustedCas, ChainValidator.ClientAuth);
        options.RemoteCertificateValidationCallback = (_, certificate, chain, _) =>
            Validate(connection, certificate as X509Certificate2, chain, material);
        return options;
    }

    bool Validate(ConnectionContext connection, X509Certificate2? certificate, X509Chain? chain, TlsMaterial material)
    {
        var error =
            certificate is null || chain is null
                ? "tls: client didn't provide a certificate"
                : CertificateValidator.Validate(
                    certificate,
                    ChainValidator.Validate(chain, material.TrustedCas),
                    material,
                    certificates.Options
                );
        if (error is not null)
            connection.Features.Get<Handshake>()!.Error = error;
        else
            connection.Features.Set(ClientCertificateName.Of(certificate!));
        return error is null;
    }

    async Task AdmitAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var handshake = connection.Features.Get<Handshake>()!;
        handshake.Deadline?.Dispose();
        connection.Features.GetRequiredFeature<ConnectionSlot>().EndTurn();
        handshake.Error = await ValidateAddressAsync(connection);
        if (handshake.Error is not null)
            return;
        handshake.Done = true;
        if (await FirstBytes.AnyAsync(connection))
            await next(connection);
    }

    /// <summary>Peers only: clients come from anywhere.</summary>
    async Task<string?> ValidateAddressAsync(ConnectionContext connection)
    {
        if (certificates.Options is not { FlagPrefix: "peer-", AsksForCertificate: true })
            return null;
        if (
            connection.Features.Get<ITlsConnectionFeature>()?.ClientCertificate is not { } certificate
            || connection.RemoteEndPoint is not IPEndPoint { Address: var from }
        )
            return null;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(connection.ConnectionClosed);
        limit.CancelAfter(TlsOptions.HandshakeTimeout);
        try
        {
            return await PeerAddressValidator.ValidateAsync(certificate, from, certificates.Options, limit.Token);
        }
        catch (OperationCanceledException)
        {
            return $"certificate of \"{certificate.Subject}\": its names could not be looked up in time";
        }
    }

    async Task HandshakeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var handshake = new Handshake();
        connection.Features.Set(handshake);
        var slot = connection.Features.GetRequiredFeature<ConnectionSlot>();
        var started = Stopwatch.GetTimestamp();
        if (await HasClientHelloAsync(connection, handshake) && await slot.AdmitAsync(ConnectionLimit.TlsBytes))
        {
            started = Stopwatch.GetTimestamp();
            using var deadline = handshake.Deadline = new(
                slot,
                TlsOptions.HandshakeTimeout,
                connection.Abort,
                TimeProvider.System
            );
            await StartHandshake(connection, slot, next);
        }
        if (handshake.Done)
            return;
        var address = connection.RemoteEndPoint?.ToString() ?? "";
        if (handshake.Error is { } error)
        {
            Action<ILogger, string, string, string, int> log =
                side == "client" ? TlsLog.ClientRejected : TlsLog.PeerRejected;
            if (rejections.TryAcquire(out var rejected))
                log(logger, address, Truncate(handshake.ServerName, 128), Truncate(error, 1024), rejected);
            return;
        }

        var took = Stopwatch.GetElapsedTime(started);
        if (!abandonments.TryAcquire(out var abandoned))
            return;
        TlsLog.HandshakeUnfinished(
            logger,
            side,
            address,
            (long)took.TotalMilliseconds,
            handshake.Deadline is { HasPassed: true }
                ? "it took too long"
                : "the other side went away, does not trust the certificate, or offered no TLS, version or"
                    + " cipher suite that is allowed here",
            abandoned
        );
    }

    /// <summary>The client chooses this text, so its length in the log is bounded.</summary>
    static string Truncate(string text, int length) => text.Length <= length ? text : text[..length] + "...";

    /// <summary>The ClientHello is buffered, so the signature is computed before <paramref name="next"/> returns. The
    /// turn ends there: a client that is distant or slow on purpose holds up no other.</summary>
    static Task StartHandshake(ConnectionContext connection, ConnectionSlot slot, ConnectionDelegate next)
    {
        try
        {
            return next(connection);
        }
        finally
        {
            slot.EndTurn();
        }
    }

    static async Task<bool> HasClientHelloAsync(ConnectionContext connection, Handshake handshake)
    {
        using var deadline = handshake.Deadline = FirstBytes.Deadline(connection, TlsOptions.HandshakeTimeout);
        try
        {
            return await FirstBytes.ClientHelloAsync(connection.Transport.Input, CancellationToken.None);
        }
        catch (Exception exception) when (exception is OperationCanceledException or IOException)
        {
            // Evicted or reset.
            return false;
        }
    }

    /// <summary>How far a connection came.</summary>
    sealed class Handshake
    {
        public bool Done { get; set; }

        /// <summary>Of the ClientHello, and then of the rest of the handshake.</summary>
        public ReadDeadline? Deadline { get; set; }

        public string? Error { get; set; }

        /// <summary>That the other side has asked for; empty for none.</summary>
        public string ServerName { get; set; } = "";
    }
}
