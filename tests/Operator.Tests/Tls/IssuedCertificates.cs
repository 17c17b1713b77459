using System.Collections.Concurrent;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Certificates;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Tls;

namespace Operator.Tests;

/// <summary>
/// Provides valid certificates for a <see cref="World"/>. All tests share them, because signing and parsing are slow.
/// </summary>
static class IssuedCertificates
{
    static readonly DateTime IssuedAt = World.Now.AddDays(-1);

    static readonly CertificateAuthority[] CAs =
    [
        .. TlsSides.All.Select(side => new CertificateAuthority(
            CertificateSigner.CreateCA(side.ToName(), TimeSpan.FromDays(1825), IssuedAt),
            Next: null,
            Previous: null
        )),
    ];

    static readonly ConcurrentDictionary<string, IDictionary<string, byte[]>> Entries = new(StringComparer.Ordinal);

    /// <summary>
    /// Adds the Secrets for each self-signed issuer, and records a handshake in which each member presented its
    /// certificate.
    /// </summary>
    public static ClusterView AddTo(ClusterView view)
    {
        var diagnosis = Planner.Diagnose(view);
        var secrets = view.Secrets.ToList();
        var handshakes = view.Tls.Handshakes.ToDictionary();
        foreach (var side in TlsSides.All.Where(side => view.Spec.Issuer(side).IsSelfSigned))
        {
            var issuer = CAs[(int)side];
            var ca = issuer.Secret(view.Cluster, side, version: "7");
            ca.Data = new Dictionary<string, byte[]>(Entries.GetOrAdd(side.ToName(), ca.Data));
            secrets.Add(ca);
            foreach (var desired in DesiredCertificate.IssuedByOperator(diagnosis, side))
            {
                secrets.Add(Leaf(view.Cluster, desired, issuer));
                if (desired.Member is { } member)
                    handshakes.TryAdd((member, side), new(CertificateSecret.Leaf(secrets[^1])!.Serial, false));
            }
        }

        return WithCopies((view with { Secrets = secrets }).With(view.Tls with { Handshakes = handshakes }));
    }

    /// <summary>Adds or updates the copies of the valid certificates from other issuers.</summary>
    public static ClusterView WithCopies(ClusterView view)
    {
        var copies = (
            from side in TlsSides.All
            where !view.Spec.Issuer(side).IsSelfSigned
            from step in CertificateCopies.Read(Planner.Diagnose(view), side).Writes(view, side)
            select (V1Secret)((Step.Apply)step).Object
        ).ToList();
        return copies.Count == 0
            ? view
            : view with
            {
                Secrets = [.. copies.UnionBy(view.Secrets, secret => secret.Name())],
            };
    }

    static V1Secret Leaf(StoreCluster cluster, DesiredCertificate desired, CertificateAuthority ca)
    {
        V1Secret Build(string pem, string key) =>
            CertificateSecret.ForLeaf(cluster, desired.Secret, pem, key, ca.Bundle, IssuedAt);
        var entries = Entries.GetOrAdd($"{desired.Secret} {desired.CommonName} {string.Join(' ', desired.Names)}", _ =>
        {
            var validity = TimeSpan.FromDays(90);
            var (pem, key) = CertificateSigner.CreateLeaf(
                ca.Current,
                desired.CommonName,
                desired.Names,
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
