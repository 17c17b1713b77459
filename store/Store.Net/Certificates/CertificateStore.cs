using System.Net.Security;
using Microsoft.Extensions.Logging;
using Store.Protocol;

namespace Store.Net.Certificates;

/// <summary>
/// The current certificates, keys, CAs and revocation lists of either client or peer connections. Every handshake
/// rereads the files, so rotation needs no restart or signal, and open connections are unaffected.
/// </summary>
/// <remarks>
/// The contents are compared and not the times: a secret mounted by Kubernetes changes by a symbolic link further up,
/// and copies keep times. A few kilobytes from the page cache are nothing beside a handshake's arithmetic.
/// </remarks>
public sealed class CertificateStore
{
    readonly ILogger logger;
    readonly TimeProvider time;
    readonly Lock gate = new();
    TlsFiles files;
    TlsMaterial material;
    string? lastError;

    CertificateStore(TlsOptions options, TlsFiles files, TimeProvider time, ILogger logger)
    {
        (Options, this.files, this.time, this.logger) = (options, files, time, logger);
        material = files.Parse();
        Suites = options.CipherSuites.IsEmpty ? null : new CipherSuitesPolicy(options.CipherSuites);
    }

    public TlsOptions Options { get; }

    /// <summary>Null: the platform's own.</summary>
    public CipherSuitesPolicy? Suites { get; }

    /// <exception cref="ConfigurationException">A file cannot be used.</exception>
    public static CertificateStore Open(TlsOptions options, TimeProvider time, ILogger logger)
    {
        var certificates = new CertificateStore(options, TlsFiles.Read(options), time, logger);
        // Not refused: whoever starts a member again must not lose it to an old certificate, and a new one is taken
        // without another start.
        if (certificates.Expiry(certificates.material) is { } expiry)
            TlsLog.CertificateOutOfDate(logger, expiry);
        return certificates;
    }

    /// <summary>For the next handshake. Files that do not fit together, as while somebody writes them, leave the last
    /// ones that did.</summary>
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
                catch (ConfigurationException exception)
                {
                    if (lastError != exception.Message)
                        TlsLog.CertificatesKept(logger, exception.Message);
                    lastError = exception.Message;
                }

                return material;
            }
        }
    }

    void Refresh()
    {
        var read = TlsFiles.Read(Options);
        if (read == files)
            return;
        var next = read.Parse();
        if (Expiry(next) is { } expiry && Expiry(material) is null)
            throw new ConfigurationException(expiry);
        (files, material) = (read, next);
        TlsLog.CertificatesReloaded(
            logger,
            Options.CertFile,
            next.Server.TargetCertificate.Subject,
            next.Server.TargetCertificate.NotAfter.ToUniversalTime().ToString("u")
        );
    }

    string? Expiry(TlsMaterial read)
    {
        var certificate = read.Server.TargetCertificate;
        var now = time.GetUtcNow().UtcDateTime;
        var source = $"--{Options.FlagPrefix}cert-file {Options.CertFile}";
        if (certificate.NotAfter.ToUniversalTime() < now)
            return $"{source}: the certificate expired at {certificate.NotAfter.ToUniversalTime():u}; put a new one"
                + " in its place";
        if (certificate.NotBefore.ToUniversalTime() > now)
            return $"{source}: the certificate is not valid before {certificate.NotBefore.ToUniversalTime():u}; check"
                + " the clock";
        return null;
    }
}
