using Operator.Controller.Certificates;
using Operator.Controller.Members;
using Operator.Core.Model;
using Operator.Core.Tls;

namespace Operator.Controller.Observers;

/// <summary>Finds out, by shaking hands, which certificate a member shows now and whether it would take one of the next
/// authority. What a Secret says is no proof: kubelets bring it to the pod in their own time.</summary>
sealed class HandshakeProbe(MemberDialer dial)
{
    static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(2);

    /// <summary>The certificate that is shown lasts for this handshake alone; its clock's margin is the
    /// minter's.</summary>
    static readonly TimeSpan Validity = TimeSpan.FromHours(1);

    public async Task<IReadOnlyDictionary<(MemberName, TlsSide), Handshake>> ProbeAsync(
        ClusterView view,
        CancellationToken cancellation
    )
    {
        var found = new Dictionary<(MemberName, TlsSide), Handshake>();
        foreach (var group in HandshakeRequest.Of(view).GroupBy(wanted => (wanted.Side, wanted.ByNext)).ToList())
        {
            if (Show(view, group.Key.Side, group.Key.ByNext) is not { } trust)
                continue;
            var responses = await Task.WhenAll(
                group.Select(async wanted =>
                    (wanted.Member, Handshake: await ProbeAsync(view, wanted, trust, cancellation))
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

    /// <summary>Null while there is no authority that could sign a certificate to show.</summary>
    static MemberTrust? Show(ClusterView view, TlsSide side, bool byNext)
    {
        if (!byNext)
            return ShowGiven(view, side);
        if (
            CertificateAuthority.Read(view.Secret(SecretNames.CA(view.Name, side)))
            is not { Next: { } signer } authority
        )
            return null;
        var (pem, key) = CertificateSigner.Leaf(signer, "store-operator", [], Validity, view.ObservedAt);
        return MemberTrust.Of(pem, key, authority.Bundle);
    }

    /// <summary>Presents a member's own certificate: on the peer side there is no other.</summary>
    static MemberTrust? ShowGiven(ClusterView view, TlsSide side)
    {
        var secret = view
            .Pods.Select(pod => MemberName.OfPod(view.Name, pod.Metadata.Name))
            .OfType<MemberName>()
            .Select(member => view.Shown(member, side))
            .FirstOrDefault(secret => secret is not null);
        return
            CertificateSecret.Leaf(secret) is { KeyPem: { } key } given
            && OwnedSecret.Text(secret!, CertificateSecret.AuthorityEntry) is { } trusted
            ? MemberTrust.Of(given.Pem, key, trusted)
            : null;
    }

    /// <summary>Null when there is nobody, or the operator could not trust who answered.</summary>
    async Task<Handshake?> ProbeAsync(
        ClusterView view,
        HandshakeRequest wanted,
        MemberTrust trust,
        CancellationToken cancellation
    )
    {
        var ip = view.Pods.First(pod => pod.Metadata.Name == wanted.Member.Pod).Status.PodIP;
        string? serial = null;
        var endpoint = new MemberEndpoint(
            ip,
            wanted.Side == TlsSide.Client ? Ports.Client : Ports.Peer,
            wanted.Member.Host(view.Namespace),
            trust
        );
        using var http = new HttpClient(dial(endpoint, shown => serial = shown)) { Timeout = RequestTimeout };
        // In TLS 1.3 a certificate is refused after the handshake: only an answer shows that it was taken.
        using var request = new HttpRequestMessage(HttpMethod.Get, $"{endpoint.Url}/version")
        {
            Version = new Version(2, 0),
            VersionPolicy = HttpVersionPolicy.RequestVersionOrLower,
        };
        try
        {
            using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);
            return new Handshake(serial, wanted.ByNext);
        }
        catch (Exception) when (!cancellation.IsCancellationRequested)
        {
            return serial is null ? null : new Handshake(serial, AcceptsNext: false);
        }
    }
}
