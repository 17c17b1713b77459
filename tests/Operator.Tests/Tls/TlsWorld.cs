using k8s.Models;
using Operator.Api;
using Operator.Controller.Certificates;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Status;
using Operator.Core.Tls;

namespace Operator.Tests;

/// <summary>A formed cluster with TLS on both sides: authorities, a Secret for each certificate, and members that were
/// seen to show theirs. Tests then age, take away or replace one thing.</summary>
sealed class TlsWorld
{
    readonly World world;
    readonly Dictionary<string, V1Secret> secrets = new(StringComparer.Ordinal);

    public TlsWorld(int members, TlsSpec? tls = null)
    {
        Spec = tls ?? new TlsSpec();
        world = new World().NoCertificates().Spec(spec => spec with { Tls = Spec }).Formed(members);
        foreach (var side in TlsSides.All)
        {
            Put(side, new CertificateAuthority(Mint(World.Now.AddDays(-60)), Next: null, Previous: null));
            foreach (var wanted in DesiredCertificate.Of(Planner.Diagnose(world.View()), side))
                Issue(wanted, World.Now);
        }
    }

    public TlsSpec Spec { get; }

    public World Base => world;

    public static Certificate Mint(DateTime at) => CertificateSigner.Authority("test", TimeSpan.FromDays(300), at);

    public CertificateAuthority Authority(TlsSide side) =>
        CertificateAuthority.Read(secrets[SecretNames.CA("orders", side)])!;

    public Certificate Leaf(string secret) => Certificate.Read(secrets[secret], "tls.crt", "tls.key")!;

    public V1Secret Secret(string name) => secrets[name];

    public TlsWorld Put(TlsSide side, CertificateAuthority authority)
    {
        var secret = authority.Secret(world.Cluster(), side, version: "7");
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

    /// <summary>Signed by the authority in use, at that time, for 30 days, trusting what is to be trusted
    /// now.</summary>
    public TlsWorld Issue(DesiredCertificate wanted, DateTime at)
    {
        var authority = Authority(wanted.Side);
        var (pem, key) = CertificateSigner.Leaf(
            authority.Current,
            wanted.CommonName,
            wanted.Names,
            TimeSpan.FromDays(30),
            at
        );
        return Replace(CertificateSecret.OfLeaf(world.Cluster(), wanted.Secret, pem, key, authority.Bundle, at));
    }

    /// <summary>Every certificate of the side anew.</summary>
    public TlsWorld IssueAll(TlsSide side, DateTime at)
    {
        foreach (var wanted in DesiredCertificate.Of(Planner.Diagnose(world.View()), side).ToList())
            Issue(wanted, at);
        return this;
    }

    public TlsWorld Rotation(TlsSide side, string phase, string replaces)
    {
        var rotation = new RotationStatus { Phase = phase, Replaces = replaces };
        world.Status(status => status with { Tls = (status.Tls ?? new()).With(side, rotation) });
        return this;
    }

    public TlsWorld Shakes(int member, TlsSide side, Handshake handshake)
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
