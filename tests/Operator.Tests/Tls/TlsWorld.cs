using k8s.Models;
using Operator.Api;
using Operator.Controller.Certificates;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Status;
using Operator.Core.Tls;

namespace Operator.Tests;

/// <summary>
/// Builds a bootstrapped cluster with client and peer TLS, including the CAs and a Secret for each certificate. Tests
/// can then remove or replace a certificate, or simulate its aging.
/// </summary>
sealed class TlsWorld
{
    readonly World world;
    readonly Dictionary<string, V1Secret> secrets = new(StringComparer.Ordinal);

    public TlsWorld(int members, TlsSpec? tls = null)
    {
        Spec = tls ?? new TlsSpec();
        world = new World().NoCertificates().Spec(spec => spec with { Tls = Spec }).Bootstrapped(members);
        foreach (var side in TlsSides.All)
        {
            Put(side, new CertificateAuthority(CreateCA(World.Now.AddDays(-60)), Next: null, Previous: null));
            foreach (var desired in DesiredCertificate.IssuedByOperator(Planner.Diagnose(world.View()), side))
                Issue(desired, World.Now);
        }
    }

    public TlsSpec Spec { get; }

    public World Base => world;

    public static Certificate CreateCA(DateTime at) => CertificateSigner.CreateCA("test", TimeSpan.FromDays(300), at);

    public CertificateAuthority CA(TlsSide side) => CertificateAuthority.Read(secrets[SecretNames.CA("orders", side)])!;

    public Certificate Leaf(string secret) => Certificate.Read(secrets[secret], "tls.crt", "tls.key")!;

    public V1Secret Secret(string name) => secrets[name];

    public TlsWorld Put(TlsSide side, CertificateAuthority ca)
    {
        var secret = ca.Secret(world.Cluster(), side, version: "7");
        secrets[secret.Metadata.Name] = secret;
        return this;
    }

    public TlsWorld Without(string secret)
    {
        secrets.Remove(secret);
        return this;
    }

    public TlsWorld Replace(V1Secret secret)
    {
        secrets[secret.Metadata.Name] = secret;
        return this;
    }

    /// <summary>
    /// Issues a 30-day certificate from the current CA at the given time, with the current trust bundle.
    /// </summary>
    public TlsWorld Issue(DesiredCertificate desired, DateTime at)
    {
        var ca = CA(desired.Side);
        var (pem, key) = CertificateSigner.CreateLeaf(
            ca.Current,
            desired.CommonName,
            desired.Names,
            TimeSpan.FromDays(30),
            at
        );
        return Replace(CertificateSecret.ForLeaf(world.Cluster(), desired.Secret, pem, key, ca.Bundle, at));
    }

    /// <summary>Reissues either all client-side or all peer-side certificates.</summary>
    public TlsWorld IssueAll(TlsSide side, DateTime at)
    {
        foreach (var desired in DesiredCertificate.IssuedByOperator(Planner.Diagnose(world.View()), side).ToList())
            Issue(desired, at);
        return this;
    }

    public TlsWorld Rotation(TlsSide side, string phase, string replaces)
    {
        var rotation = new RotationStatus { Phase = phase, Replaces = replaces };
        world.Status(status => status with { Tls = (status.Tls ?? new()).With(side, rotation) });
        return this;
    }

    public TlsWorld WithHandshake(int member, TlsSide side, Handshake handshake)
    {
        world.Handshake(member, side, handshake);
        return this;
    }

    public ClusterView View() =>
        world.View() with
        {
            Secrets = [.. secrets.OrderBy(pair => pair.Key, StringComparer.Ordinal).Select(pair => pair.Value)],
        };

    public Plan Plan() => Planner.Decide(Planner.Diagnose(View()));

    public StoreClusterStatus Report() => StatusReport.Build(Planner.Diagnose(View()), Plan(), error: null);
}
