using System.Collections.Concurrent;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Certificates;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Tls;

namespace Operator.Tests;

/// <summary>Valid certificates for a <see cref="World"/>. All tests share them, because signing and parsing are
/// slow.</summary>
static class IssuedCertificates
{
    static readonly DateTime IssuedAt = World.Now.AddDays(-1);

    static readonly CertificateAuthority[] Authorities =
    [
        .. TlsSides.All.Select(side => new CertificateAuthority(
            CertificateSigner.Authority(side.Word(), TimeSpan.FromDays(1825), IssuedAt),
            Next: null,
            Previous: null
        )),
    ];

    static readonly ConcurrentDictionary<string, IDictionary<string, byte[]>> Entries = new(StringComparer.Ordinal);

    /// <summary>Adds the Secrets of the self-signed sides, and a handshake in which each member presents its
    /// certificate.</summary>
    public static ClusterView AddTo(ClusterView view)
    {
        var diagnosis = Planner.Diagnose(view);
        var secrets = view.Secrets.ToList();
        var handshakes = view.Tls.Handshakes.ToDictionary();
        foreach (var side in TlsSides.All.Where(side => view.Spec.Issuer(side).IsSelfSigned))
        {
            var authority = Authorities[(int)side];
            var ca = authority.Secret(view.Cluster, side, version: "7");
            ca.Data = new Dictionary<string, byte[]>(Entries.GetOrAdd(side.Word(), ca.Data));
            secrets.Add(ca);
            foreach (var wanted in DesiredCertificate.Of(diagnosis, side))
            {
                secrets.Add(Leaf(view.Cluster, wanted, authority));
                if (wanted.Member is { } member)
                    handshakes.TryAdd((member, side), new(CertificateSecret.Leaf(secrets[^1])!.Serial, false));
            }
        }

        return (view with { Secrets = secrets }).With(view.Tls with { Handshakes = handshakes });
    }

    static V1Secret Leaf(StoreCluster cluster, DesiredCertificate wanted, CertificateAuthority authority)
    {
        V1Secret Build(string pem, string key) =>
            CertificateSecret.OfLeaf(cluster, wanted.Secret, pem, key, authority.Bundle, IssuedAt);
        var entries = Entries.GetOrAdd($"{wanted.Secret} {wanted.CommonName} {string.Join(' ', wanted.Names)}", _ =>
        {
            var validity = TimeSpan.FromDays(90);
            var (pem, key) = CertificateSigner.Leaf(
                authority.Current,
                wanted.CommonName,
                wanted.Names,
                validity,
                IssuedAt
            );
            return Build(pem, key).Data;
        });
        var secret = Build("", "");
        secret.Data = new Dictionary<string, byte[]>(entries);
        return secret;
    }
}
