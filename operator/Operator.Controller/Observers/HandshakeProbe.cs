using Operator.Controller.Certificates;
using Operator.Controller.Members;
using Operator.Core.Model;
using Operator.Core.Tls;

namespace Operator.Controller.Observers;

/// <summary>
/// Uses a TLS handshake to determine which certificate a member presents, and whether the member accepts certificates
/// from the next CA. Reading the Secret is not enough, because the kubelet updates mounted Secrets with a delay.
/// </summary>
sealed class HandshakeProbe(MemberDialer dial)
{
    static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The lifetime of the probe certificate, which is used for a single handshake. The signer adds the margin for
    /// clock skew.
    /// </summary>
    static readonly TimeSpan Validity = TimeSpan.FromHours(1);

    public async Task<IReadOnlyDictionary<(MemberName, TlsSide), Handshake>> ProbeAsync(
        ClusterView view,
        CancellationToken cancellation
    )
    {
        var found = new Dictionary<(MemberName, TlsSide), Handshake>();
        foreach (
            var group in HandshakeRequest
                .Required(view)
                .GroupBy(handshakeRequest => (handshakeRequest.Side, handshakeRequest.UseNextCA))
                .ToList()
        )
        {
            if (GetCredentials(view, group.Key.Side, group.Key.UseNextCA) is not { } trust)
                continue;
            var responses = await Task.WhenAll(
                group.Select(async handshakeRequest =>
                    (handshakeRequest.Member, Handshake: await ProbeAsync(view, handshakeRequest, trust, cancellation))
                )
            );
            foreach (var (member, handshake) in responses)
            {
                if (handshake is not null)
                    found[(member, group.Key.Side)] = handshake;
            }

            trust.Dispose();
        }

        return found;
    }

    /// <summary>
    /// Returns the credentials to present in a probe, or <c>null</c> if no CA is available to sign them.
    /// </summary>
    static MemberTrust? GetCredentials(ClusterView view, TlsSide side, bool byNext)
    {
        if (!byNext)
            return GetMemberCredentials(view, side);
        if (CertificateAuthority.Read(view.Secret(SecretNames.CA(view.Name, side))) is not { Next: { } signer } ca)
            return null;
        var (pem, key) = CertificateSigner.CreateLeaf(signer, "store-operator", [], Validity, view.ObservedAt);
        return MemberTrust.FromPem(pem, key, ca.Bundle);
    }

    /// <summary>
    /// Returns a member's own credentials, because the operator has no certificate for the peer port.
    /// </summary>
    static MemberTrust? GetMemberCredentials(ClusterView view, TlsSide side)
    {
        var secret = view
            .Pods.Select(pod => MemberName.FromPodName(view.Name, pod.Metadata.Name))
            .OfType<MemberName>()
            .Select(member => view.MemberCertificate(member, side))
            .FirstOrDefault(secret => secret is not null);
        return
            CertificateSecret.Leaf(secret) is { KeyPem: { } key } leaf
            && OwnedSecret.Text(secret!, CertificateSecret.CAEntry) is { } trusted
            ? MemberTrust.FromPem(leaf.Pem, key, trusted)
            : null;
    }

    /// <summary>
    /// Probes one member. Returns <c>null</c> if the member is unreachable or its certificate is not trusted.
    /// </summary>
    async Task<Handshake?> ProbeAsync(
        ClusterView view,
        HandshakeRequest handshakeRequest,
        MemberTrust trust,
        CancellationToken cancellation
    )
    {
        var ip = view.Pods.First(pod => pod.Metadata.Name == handshakeRequest.Member.Pod).Status.PodIP;
        string? serial = null;
        var endpoint = new MemberEndpoint(
            ip,
            handshakeRequest.Side == TlsSide.Client ? Ports.Client : Ports.Peer,
            handshakeRequest.Member.Host(view.Namespace),
            trust
        );
        using var http = new HttpClient(dial(endpoint, shown => serial = shown)) { Timeout = RequestTimeout };
        // In TLS 1.3, a client certificate is rejected after the handshake, so only a response proves that it was
        // accepted.
        using var request = new HttpRequestMessage(HttpMethod.Get, $"{endpoint.Url}/version")
        {
            Version = new Version(2, 0),
            VersionPolicy = HttpVersionPolicy.RequestVersionOrLower,
        };
        try
        {
            using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);
            return new Handshake(serial, handshakeRequest.UseNextCA);
        }
        catch (Exception) when (!cancellation.IsCancellationRequested)
        {
            return serial is null ? null : new Handshake(serial, AcceptsNext: false);
        }
    }
}
