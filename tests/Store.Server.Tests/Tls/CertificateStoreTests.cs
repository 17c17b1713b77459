using Microsoft.Extensions.Logging.Abstractions;
using Store.Net.Certificates;
using Store.Protocol;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Loads the certificates when a rotation has replaced the certificate but not yet its key.</summary>
public sealed class CertificateStoreTests : IDisposable
{
    readonly TestCA ca = new("ca");
    readonly CertificateDirectory files = new();

    public CertificateStoreTests()
    {
        using var previous = ca.Sign("previous");
        using var next = ca.Sign("next");
        files.Write("server", previous);
        files.Write("next", next);
        File.Copy(files["next.crt"], files["server.crt"], overwrite: true);
    }

    [Fact]
    public void Startup_waits_for_a_rotation_that_is_in_progress()
    {
        var store = Open(pause: () => File.Copy(files["next.key"], files["server.key"], overwrite: true));

        Assert.Equal("CN=next", store.Current.Server.TargetCertificate.Subject);
    }

    [Fact]
    public void Startup_fails_if_the_files_stay_inconsistent()
    {
        var failure = Assert.Throws<ConfigurationException>(() => Open(pause: () => { }));

        Assert.Contains("the private key does not match the certificate", failure.Message);
    }

    [Fact]
    public void A_revocation_takes_effect_while_the_other_files_are_inconsistent()
    {
        using var client = ca.SignClient("client");
        files.Write("crl.pem", ca.Revoke());
        var store = Open(
            pause: () => File.Copy(files["next.key"], files["server.key"], overwrite: true),
            files["crl.pem"]
        );
        files.Write("server.key", "");
        Assert.False(store.Current.Crl.Contains(client));

        files.Write("crl.pem", ca.Revoke(client));

        Assert.True(store.Current.Crl.Contains(client));
        Assert.Equal("CN=next", store.Current.Server.TargetCertificate.Subject);
        files.Write("crl.pem", "");
        Assert.True(store.Current.Crl.Contains(client));
    }

    public void Dispose()
    {
        files.Dispose();
        ca.Dispose();
    }

    CertificateStore Open(Action pause, string crl = "")
    {
        var options = new TlsOptions
        {
            FlagPrefix = "",
            CertFile = files["server.crt"],
            KeyFile = files["server.key"],
            CrlFile = crl,
        };
        return CertificateStore.Open(options, TimeProvider.System, NullLogger.Instance, pause);
    }
}
