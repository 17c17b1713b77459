using System.Security.Authentication;
using Operator.Controller.Certificates;
using Operator.Controller.Members;
using Operator.Core.Model;
using Operator.Core.Tls;

namespace Operator.Controller.Observers;

/// <summary>
/// Uses a TLS handshake to determine which certificate a member presents, whether the member accepts certificates from
/// the next CA, and why it cannot be reached. Reading the Secret is not enough, because the kubelet updates mounted
/// Secrets with a delay.
/// </summary>
sealed class HandshakeProbe(MemberDialer dial)
{
    static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The lifetime of the probe certificate, which is used for a single handshake. The signer adds the margin for
    /// clock skew.
    /// </summary>
    static readonly TimeSpan Validity = TimeSpan.FromHours(1);

    /// <summary>The maximum length of an error, which can quote the certificate of a hostile member.</summary>
    const int MaxErrorLength = 300;

    public Task<IReadOnlyDictionary<(MemberName, TlsSide), Handshake>> ProbeAsync(
        ClusterView view,
        CancellationToken cancellation
    ) => ProbeAllAsync(view, HandshakeRequest.Required(view), cancellation);

    public async Task<IReadOnlyDictionary<MemberName, Handshake>> ProbeAgentsAsync(
        ClusterView view,
        CancellationToken cancellation
    )
    {
        var found = await ProbeAllAsync(view, HandshakeRequest.ForAgents(view), cancellation);
        return found.ToDictionary(result => result.Key.Item1, result => result.Value);
    }

    async Task<IReadOnlyDictionary<(MemberName, TlsSide), Handshake>> ProbeAllAsync(
        ClusterView view,
        IEnumerable<HandshakeRequest> all,
        CancellationToken cancellation
    )
    {
        var found = new Dictionary<(MemberName, TlsSide), Handshake>();
        foreach (var group in all.GroupBy(request => (request.Side, request.UseNextCA)))
        {
            var requests = group.ToList();
            foreach (var (certificate, key, trusted) in Credentials(view, group.Key.Side, group.Key.UseNextCA))
            {
                using var trust = MemberTrust.FromPem(certificate, key, trusted);
                var responses = trust is null
                    ? new Handshake?[requests.Count]
                    : await Task.WhenAll(requests.Select(request => ProbeAsync(view, request, trust, cancellation)));
                foreach (var (request, handshake) in requests.Zip(responses))
                {
                    if (handshake is null)
                        found.Remove((request.Member, request.Side));
                    else
                        found[(request.Member, request.Side)] = handshake;
                }

                // A member's first failure is its result.
                requests = [.. requests.Where((_, index) => responses[index] is { AcceptsNext: true })];
            }
        }

        return found;
    }

    static IEnumerable<(string Pem, string KeyPem, string Trusted)> Credentials(
        ClusterView view,
        TlsSide side,
        bool byNext
    )
    {
        if (!byNext || !view.Spec.Issuer(side).IsSelfSigned)
            return HandshakeRequest
                .Credentials(view, side, byNext)
                .Select(one => (one.Leaf.Pem, one.Leaf.KeyPem!, one.Trusted));
        var ca = CertificateAuthority.Read(view.Secret(SecretNames.CA(view.Name, side)))!;
        var (pem, key) = CertificateSigner.CreateLeaf(ca.Next!, "store-operator", [], Validity, view.ObservedAt);
        return [(pem, key, ca.Bundle)];
    }

    /// <summary>Probes one member. Returns <c>null</c> if the member is unreachable.</summary>
    async Task<Handshake?> ProbeAsync(
        ClusterView view,
        HandshakeRequest handshakeRequest,
        MemberTrust trust,
        CancellationToken cancellation
    )
    {
        string? serial = null;
        var endpoint = new MemberEndpoint(
            handshakeRequest.Ip,
            handshakeRequest.Port,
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
        catch (Exception failure) when (!cancellation.IsCancellationRequested)
        {
            if (serial is null)
                return TlsError(failure) is { } error
                    ? new Handshake(null, AcceptsNext: false) { Error = error }
                    : null;
            var isRejected = failure is not OperationCanceledException && !handshakeRequest.UseNextCA;
            var owner = handshakeRequest.Side == TlsSide.Client ? "the operator" : "a member";
            return new Handshake(serial, AcceptsNext: false)
            {
                Error = isRejected ? $"it rejects the certificate of {owner}" : null,
            };
        }
    }

    static string? TlsError(Exception? failure) =>
        failure switch
        {
            null => null,
            AuthenticationException => BoundedText.Truncate(
                string.Concat(failure.GetBaseException().Message.Where(character => !char.IsControl(character))),
                MaxErrorLength
            ),
            _ => TlsError(failure.InnerException),
        };
}
