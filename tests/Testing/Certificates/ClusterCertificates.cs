using System.Collections.Concurrent;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Testing;

/// <summary>
/// The certificate files for a cluster that uses mTLS on all ports, with separate CAs for clients and peers. A CA
/// rotation has three steps: <see cref="AddNewCAs"/>, <see cref="Reissue"/> and <see cref="RemoveOldCAs"/>. This order
/// ensures that handshakes succeed throughout the rotation.
/// </summary>
public sealed class ClusterCertificates : IDisposable
{
    readonly CertificateDirectory files = new();
    readonly TrustDomain clients;
    readonly TrustDomain peers;

    /// <param name="hosts">The addresses of the members. The default is the loopback interface.</param>
    public ClusterCertificates(params string[] hosts)
    {
        clients = new TrustDomain(files, hosts, "clients", "server", "client");
        peers = new TrustDomain(files, hosts, "peers", "peer");
    }

    /// <summary>The number of CA rotations so far. It is part of each CA's name.</summary>
    public int Generation => clients.Generation;

    public CertificateDirectory Files => files;

    /// <summary>The TLS flags for a member, which are the same for etcd and the store.</summary>
    public string[] MemberFlags =>
        [
            .. files.Flags("server"),
            "--client-cert-auth",
            $"--trusted-ca-file={clients.CAFile}",
            .. files.Flags("peer", "peer-"),
            "--peer-client-cert-auth",
            $"--peer-trusted-ca-file={peers.CAFile}",
        ];

    /// <summary>The paths of the PEM files that a client needs.</summary>
    public (string CA, string Certificate, string Key) ClientFiles =>
        (clients.CAFile, files["client.crt"], files["client.key"]);

    public string[] EtcdctlFlags =>
        [$"--cacert={ClientFiles.CA}", $"--cert={ClientFiles.Certificate}", $"--key={ClientFiles.Key}"];

    /// <summary>Creates new CAs and adds them to the trust bundles. The current CAs remain trusted.</summary>
    public void AddNewCAs()
    {
        clients.AddNewCAs();
        peers.AddNewCAs();
    }

    /// <summary>Reissues every certificate from the new CAs.</summary>
    public void Reissue()
    {
        clients.Reissue();
        peers.Reissue();
    }

    /// <summary>Removes the old CAs from the trust bundles.</summary>
    public void RemoveOldCAs()
    {
        clients.RemoveOldCAs();
        peers.RemoveOldCAs();
    }

    /// <summary>Issues an additional certificate from the peer CA, as NAME.crt and NAME.key.</summary>
    public void IssuePeer(string name) => peers.Issue(name);

    /// <summary>Issues an additional certificate from the client CA, as NAME.crt and NAME.key.</summary>
    public void IssueClient(string name) => clients.Issue(name);

    /// <summary>
    /// Returns TLS options for client ports. Each handshake uses the current certificate and trust bundle.
    /// </summary>
    public SslClientAuthenticationOptions ForClients() => clients.Options("client");

    /// <summary>Returns TLS options that present the latest certificate from <see cref="IssueClient"/>.</summary>
    public SslClientAuthenticationOptions ForUser(string name) => clients.Options(name);

    /// <summary>
    /// Returns TLS options for peer ports. Each handshake uses the current certificate and trust bundle.
    /// </summary>
    public SslClientAuthenticationOptions ForPeers() => peers.Options("peer");

    public void Dispose()
    {
        clients.Dispose();
        peers.Dispose();
        files.Dispose();
    }

    /// <summary>A CA, its successors, and the certificates that they have issued.</summary>
    sealed class TrustDomain : IDisposable
    {
        readonly CertificateDirectory files;
        readonly string[] hosts;
        readonly string name;
        readonly string[] leaves;
        readonly List<TestCA> trustedCAs = [];
        volatile Trust current;

        public TrustDomain(CertificateDirectory files, string[] hosts, string name, params string[] leaves)
        {
            (this.files, this.hosts, this.name, this.leaves) = (files, hosts, name, leaves);
            current = new([], new(StringComparer.Ordinal));
            AddNewCAs();
            Reissue();
        }

        public int Generation => trustedCAs.Count - 1;

        public string CAFile => files[name + "-ca.crt"];

        public void AddNewCAs()
        {
            trustedCAs.Add(new($"{name} {trustedCAs.Count}"));
            SetTrusted(trustedCAs.TakeLast(2));
        }

        public void Reissue()
        {
            foreach (var leaf in leaves)
                Issue(leaf, $"{leaf} {Generation}");
        }

        public void Issue(string leaf, string? commonName = null) =>
            files.Write(leaf, current.Leaves[leaf] = trustedCAs[^1].Sign(commonName ?? leaf, hosts: hosts));

        public void RemoveOldCAs() => SetTrusted(trustedCAs.TakeLast(1));

        void SetTrusted(IEnumerable<TestCA> trusted)
        {
            files.Write(name + "-ca.crt", string.Concat(trusted.Select(ca => ca.Pem)));
            current = current with { CAs = [.. trusted.Select(ca => ca.Certificate)] };
        }

        public SslClientAuthenticationOptions Options(string leaf) =>
            new()
            {
                AllowTlsResume = false,
                LocalCertificateSelectionCallback = (_, _, _, _, _) => current.Leaves[leaf],
                RemoteCertificateValidationCallback = (_, certificate, _, errors) =>
                    certificate is X509Certificate2 presented
                    && !errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch)
                    && current.IsTrusted(presented),
            };

        public void Dispose() => trustedCAs.ForEach(ca => ca.Dispose());
    }

    sealed record Trust(X509Certificate2Collection CAs, ConcurrentDictionary<string, X509Certificate2> Leaves)
    {
        public bool IsTrusted(X509Certificate2 certificate)
        {
            using var chain = new X509Chain
            {
                ChainPolicy =
                {
                    TrustMode = X509ChainTrustMode.CustomRootTrust,
                    RevocationMode = X509RevocationMode.NoCheck,
                    DisableCertificateDownloads = true,
                },
            };
            chain.ChainPolicy.CustomTrustStore.AddRange(CAs);
            return chain.Build(certificate);
        }
    }
}
