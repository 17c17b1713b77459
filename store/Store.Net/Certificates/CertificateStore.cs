using System.Net.Security;
using Microsoft.Extensions.Logging;
using Store.Protocol;
using Store.Tls;

namespace Store.Net.Certificates;

/// <summary>
/// Provides the current certificates, keys, CAs and revocation lists for either client or peer connections. Every
/// handshake rereads the files, so certificate rotation needs no restart or signal and does not affect open
/// connections.
/// </summary>
/// <remarks>
/// Changes are detected by comparing file contents instead of timestamps, because Kubernetes updates a mounted Secret
/// by swapping a symbolic link in a parent directory, and copied files can keep their timestamps. Reading a few
/// kilobytes from the page cache is negligible compared with the cost of a handshake.
/// </remarks>
public sealed class CertificateStore
{
    const int StartupRereads = 10;

    static readonly TimeSpan RereadDelay = TimeSpan.FromMilliseconds(100);

    readonly ILogger logger;
    readonly TimeProvider time;
    readonly Lock gate = new();
    TlsFiles files;
    TlsMaterial material;
    string? lastError;

    CertificateStore(TlsOptions options, TlsFiles files, TimeProvider time, ILogger logger)
    {
        Options = options;
        this.files = files;
        this.time = time;
        this.logger = logger;
        material = files.Parse();
        Suites = options.CipherSuites.IsEmpty ? null : new CipherSuitesPolicy(options.CipherSuites);
    }

    public TlsOptions Options { get; }

    /// <summary>The allowed cipher suites, or <c>null</c> to use the platform defaults.</summary>
    public CipherSuitesPolicy? Suites { get; }

    /// <summary>The time at which the current server certificate expires.</summary>
    public DateTimeOffset Expiry => new(Current.Server.TargetCertificate.NotAfter);

    /// <summary>Loads the files that <paramref name="options"/> specifies.</summary>
    /// <param name="pause">Replaces the delay before invalid files are read again.</param>
    /// <exception cref="ConfigurationException">A file stays missing, unreadable or invalid for a second.</exception>
    public static CertificateStore Open(TlsOptions options, TimeProvider time, ILogger logger, Action? pause = null)
    {
        var certificates = Load(options, time, logger, pause ?? (() => Thread.Sleep(RereadDelay)));
        // An expired certificate is logged instead of rejected, so that the member can still restart. A renewed
        // certificate is picked up without another restart.
        if (certificates.GetValidityError(certificates.material) is { } expiry)
            TlsLog.CertificateOutsideValidityPeriod(logger, expiry);
        return certificates;
    }

    /// <summary>
    /// The certificates to use for the next handshake. If the files are invalid or inconsistent, for example while they
    /// are being written, the last valid set remains in use, with the current revocation list if that is valid.
    /// </summary>
    public TlsMaterial Current
    {
        get
        {
            lock (gate)
            {
                try
                {
                    Refresh();
                    lastError = null;
                }
                catch (PemException exception)
                {
                    if (lastError != exception.Message)
                        TlsLog.CertificateReloadFailed(logger, exception.Message);
                    lastError = exception.Message;
                }

                return material;
            }
        }
    }

    /// <summary>
    /// Waits for a rotation that is in progress. Several files can be neither replaced nor read atomically, and a
    /// starting member has no earlier set to fall back on.
    /// </summary>
    static CertificateStore Load(TlsOptions options, TimeProvider time, ILogger logger, Action pause)
    {
        for (var rereads = 0; ; rereads++)
        {
            try
            {
                return new CertificateStore(options, TlsFiles.Read(options), time, logger);
            }
            catch (PemException exception)
            {
                if (rereads == StartupRereads)
                    throw new ConfigurationException(exception.Message);
                pause();
            }
        }
    }

    void Refresh()
    {
        try
        {
            Use(TlsFiles.Read(Options));
        }
        catch (PemException)
        {
            // A failed renewal must not delay a revocation.
            Use(files with { Crl = TlsFiles.ReadCrl(Options) });
            throw;
        }
    }

    void Use(TlsFiles read)
    {
        if (read == files)
            return;
        var next = read.Parse();
        if (GetValidityError(next) is { } expiry && GetValidityError(material) is null)
            throw new PemException(expiry);
        files = read;
        material = next;
        TlsLog.CertificatesReloaded(
            logger,
            Options.CertFile,
            next.Server.TargetCertificate.Subject,
            next.Server.TargetCertificate.NotAfter.ToUniversalTime().ToString("u")
        );
    }

    string? GetValidityError(TlsMaterial read)
    {
        var certificate = read.Server.TargetCertificate;
        var now = time.GetUtcNow().UtcDateTime;
        var source = $"--{Options.FlagPrefix}cert-file {Options.CertFile}";
        if (certificate.NotAfter.ToUniversalTime() < now)
            return $"{source}: the certificate expired at {certificate.NotAfter.ToUniversalTime():u}; replace it with a"
                + $" valid certificate";
        if (certificate.NotBefore.ToUniversalTime() > now)
            return $"{source}: the certificate is not valid before {certificate.NotBefore.ToUniversalTime():u}; check"
                + $" the system clock";
        return null;
    }
}
