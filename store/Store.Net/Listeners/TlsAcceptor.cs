using System.Diagnostics;
using System.Net;
using System.Net.Security;
using System.Security.Authentication;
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
/// Adds TLS to a listener. All listeners share the checks in this class, because GHSA-3wh4-j44w-pg92 was caused by a
/// listener that skipped them.
/// </summary>
/// <param name="side">Either "client" or "peer", for use in log messages.</param>
public sealed class TlsAcceptor(CertificateStore certificates, string side, ReverseLookup findNames, ILogger logger)
{
    /// <summary>The limit for a client's handshake, which has room for several intermediate certificates.</summary>
    const int MaxHandshakeBytes = 24 << 10;

    /// <summary>The size of a handshake that <see cref="ConnectionLimit.TlsBytes"/> covers.</summary>
    const int UsualHandshakeBytes = 4 << 10;

    /// <summary>The memory for one byte of a parsed certificate that consists of short names.</summary>
    const int MemoryPerCertificateByte = 32;

    readonly TokenBucket rejections = TokenBucket.ForLogLines(TimeProvider.System);
    readonly TokenBucket abandonments = TokenBucket.ForLogLines(TimeProvider.System);

    public DateTimeOffset CertificateExpiry => certificates.Expiry;

    public bool RequiresClientCertificate => certificates.Options.RequiresClientCertificate;

    /// <summary>
    /// Adds the TLS middleware. Middleware that is added afterward sees the decrypted stream. ALPN offers the
    /// listener's configured protocols.
    /// </summary>
    /// <param name="findHost">Returns the virtual host for a server name, or <c>null</c> if there is none.</param>
    public void Use(ListenOptions listen, Func<string, VirtualHost?>? findHost = null)
    {
        listen.Use(next => connection => HandshakeAsync(connection, next));
        listen.UseHttps(
            new TlsHandshakeCallbackOptions
            {
                OnConnection = context => ValueTask.FromResult(OptionsFor(context, findHost)),
                HandshakeTimeout = ReadDeadline.MaxTimeout,
            }
        );
        listen.Use(next => connection => AdmitAsync(connection, next));
    }

    SslServerAuthenticationOptions OptionsFor(TlsHandshakeCallbackContext context, Func<string, VirtualHost?>? findHost)
    {
        var connection = context.Connection;
        var handshake = connection.Features.Get<Handshake>()!;
        handshake.ServerName = context.ClientHelloInfo.ServerName;
        var host = findHost?.Invoke(handshake.ServerName);
        connection.Features.Set(host);
        if ((host is null ? certificates.Current : host.Material) is not { } material)
            throw new AuthenticationException(handshake.Error = "the certificates for this server name are invalid");
        var options = new SslServerAuthenticationOptions
        {
            ServerCertificateContext = material.Server,
            EnabledSslProtocols = certificates.Options.Protocols,
            CipherSuitesPolicy = certificates.Suites,
            // Disable session resumption, because the certificate may have been revoked since the original handshake.
            AllowTlsResume = false,
        };
        var isRequired = certificates.Options.RequiresClientCertificate;
        if (host is not null)
            connection.Features.Set(new ClientTrust(isRequired));
        if (host is null ? !isRequired : material.TrustedCAs is null)
            return options;
        // The allowed names describe certificates from the listener's own CAs.
        var names = host is null ? certificates.Options : new() { FlagPrefix = certificates.Options.FlagPrefix };
        options.ClientCertificateRequired = true;
        options.CertificateChainPolicy = ChainValidator.Policy([]);
        options.RemoteCertificateValidationCallback = (_, certificate, chain, _) =>
            (certificate is null && !isRequired)
            || Validate(connection, certificate as X509Certificate2, chain, material, names);
        return options;
    }

    static bool Validate(
        ConnectionContext connection,
        X509Certificate2? certificate,
        X509Chain? chain,
        TlsMaterial material,
        TlsOptions names
    )
    {
        var handshake = connection.Features.Get<Handshake>()!;
        if (certificate is null || chain is null)
        {
            handshake.Error = "tls: client didn't provide a certificate";
            return false;
        }
        if (
            !Admits(connection, chain.ChainPolicy.ExtraStore.Append(certificate).Sum(each => each.RawDataMemory.Length))
        )
            return false;
        var validated = ChainValidator.Validate(certificate, chain, material.TrustedCAs, ChainValidator.ClientAuth);
        handshake.Error = CertificateValidator.Validate(certificate, validated, material, names);
        if (handshake.Error is not null)
            return false;
        connection.Features.Set(ClientCertificateName.Parse(certificate));
        connection.Features.Get<ClientTrust>()?.SetAnchor(validated.Path[^1]);
        return true;
    }

    /// <summary>Charges a connection for the memory of a large handshake, or rejects it.</summary>
    static bool Admits(ConnectionContext connection, long bytes)
    {
        var slot = connection.Features.GetRequiredFeature<ConnectionSlot>();
        var memory = ConnectionLimit.TlsBytes + MemoryPerCertificateByte * (bytes - UsualHandshakeBytes);
        if (bytes <= MaxHandshakeBytes && slot.TryGrowTo((int)memory))
            return true;
        connection.Features.Get<Handshake>()!.Error =
            bytes > MaxHandshakeBytes
                ? $"the handshake exceeds {MaxHandshakeBytes >> 10} KiB; use a smaller certificate chain"
                : "too many connections";
        return false;
    }

    async Task AdmitAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var handshake = connection.Features.Get<Handshake>()!;
        handshake.Deadline?.Dispose();
        handshake.Reader?.Dispose();
        connection.Features.GetRequiredFeature<ConnectionSlot>().ReleaseHandshakePermit();
        handshake.Error = await ValidateAddressAsync(connection);
        if (handshake.Error is not null)
            return;
        handshake.Done = true;
        if (await InitialRead.WaitForDataAsync(connection))
            await next(connection);
    }

    /// <summary>
    /// Validates the source address of a peer against its certificate. Clients may connect from any address.
    /// </summary>
    async Task<string?> ValidateAddressAsync(ConnectionContext connection)
    {
        if (certificates.Options is not { FlagPrefix: "peer-", RequiresClientCertificate: true })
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
            return await PeerAddressValidator.ValidateAsync(
                certificate,
                from,
                certificates.Options,
                findNames,
                limit.Token
            );
        }
        catch (OperationCanceledException)
        {
            return $"certificate of \"{certificate.Subject}\": timed out resolving its DNS names";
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
            using var reader = handshake.Reader = new HandshakeReader(
                connection.Transport,
                bytes => Admits(connection, bytes),
                connection.Features.Get<HandshakeTurn>()
            );
            connection.Transport = reader;
            await StartHandshake(connection, slot, next);
        }
        if (handshake.Done)
            return;
        slot.MarkCloseLogged();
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
        TlsLog.HandshakeIncomplete(
            logger,
            side,
            address,
            (long)took.TotalMilliseconds,
            handshake.Deadline is { IsExpired: true }
                ? "the handshake timed out"
                : "the remote side disconnected, does not trust the certificate, did not use TLS, or offered no allowed"
                    + " TLS version or cipher suite",
            abandoned
        );
    }

    /// <summary>Truncates client-controlled text to limit the size of log entries.</summary>
    static string Truncate(string text, int length) => text.Length <= length ? text : text[..length] + "...";

    /// <summary>
    /// Starts the TLS handshake and releases the handshake permit. The ClientHello is already buffered, so the
    /// CPU-intensive signing step finishes before the <paramref name="next"/> delegate returns its task. Releasing the
    /// permit at that point prevents a high-latency or deliberately slow client from delaying other clients.
    /// </summary>
    static Task StartHandshake(ConnectionContext connection, ConnectionSlot slot, ConnectionDelegate next)
    {
        try
        {
            return next(connection);
        }
        finally
        {
            slot.ReleaseHandshakePermit();
        }
    }

    static async Task<bool> HasClientHelloAsync(ConnectionContext connection, Handshake handshake)
    {
        using var deadline = handshake.Deadline = InitialRead.StartDeadline(connection, TlsOptions.HandshakeTimeout);
        try
        {
            return await InitialRead.WaitForClientHelloAsync(connection.Transport.Input, CancellationToken.None);
        }
        catch (Exception exception) when (exception is OperationCanceledException or IOException)
        {
            // The connection was evicted or reset.
            return false;
        }
    }

    /// <summary>Tracks the progress of one handshake.</summary>
    sealed class Handshake
    {
        public bool Done { get; set; }

        /// <summary>
        /// The current deadline, which first covers the ClientHello and then the rest of the handshake.
        /// </summary>
        public ReadDeadline? Deadline { get; set; }

        public HandshakeReader? Reader { get; set; }

        public string? Error { get; set; }

        /// <summary>The server name that the client requested (SNI), or an empty string if it sent none.</summary>
        public string ServerName { get; set; } = "";
    }
}
