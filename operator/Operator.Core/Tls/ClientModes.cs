using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using static Operator.Api.ClientTlsSpec;

namespace Operator.Core.Tls;

/// <summary>
/// Tracks which spec.tls.client.mode each member is actually running in. During a rolling update, the members' modes
/// can differ from the spec and from each other.
/// </summary>
/// <remarks>
/// Plaintext clients cannot connect to members in Server or Mutual mode, and TLS clients cannot connect to members in
/// Plaintext mode. These modes must therefore never be in use at the same time. A CEL rule rejects a direct change
/// between them, but CEL cannot inspect the running pods:
/// 1. The mode changes from Plaintext to Permissive, and one of three members is restarted.
/// 2. The mode changes to Mutual, and the next member would be restarted in that mode.
/// 3. No client could then connect to all members.
/// Members are therefore restarted in Permissive mode until no member is left in the incompatible mode.
/// </remarks>
public static class ClientModes
{
    const string ListenFlag = "--listen-client-urls=",
        RequireCertificateFlag = "--client-cert-auth";

    public static StoreClusterSpec WithClientMode(this StoreClusterSpec spec, string mode) =>
        spec with
        {
            Tls = spec.Tls with { Client = spec.Tls.Client with { Mode = mode } },
        };

    /// <summary>
    /// Returns the URL scheme that members advertise in this mode. The operator and the backup agents connect with the
    /// same scheme.
    /// </summary>
    public static string Scheme(string mode) => mode == Plaintext ? "http" : "https";

    /// <summary>
    /// Returns the store's flags for a client TLS mode. As in etcd, setting a CA file makes client certificates
    /// mandatory, so the CA file is set only in Mutual mode.
    /// </summary>
    internal static IEnumerable<string> Arguments(string mode)
    {
        var directory = MemberTls.DirectoryPath(TlsSide.Client);
        // Listen on 0.0.0.0, because binding to [::] fails on a node without IPv6.
        string[] schemes = mode == Permissive ? ["https", "http"] : [Scheme(mode)];
        yield return ListenFlag + string.Join(',', schemes.Select(scheme => $"{scheme}://0.0.0.0:{Ports.Client}"));
        if (mode == Plaintext)
            yield break;
        yield return $"--cert-file={directory}/{CertificateSecret.CertificateEntry}";
        yield return $"--key-file={directory}/{CertificateSecret.KeyEntry}";
        if (mode != Mutual)
            yield break;
        yield return $"--trusted-ca-file={directory}/{CertificateSecret.CAEntry}";
        yield return RequireCertificateFlag;
    }

    /// <summary>Returns the mode of a pod or pod template, or <c>null</c> if it does not run a member.</summary>
    public static string? FromPod(V1PodSpec? pod)
    {
        var arguments = pod?.Containers?.FirstOrDefault(container => container.Name == "store")?.Args ?? [];
        return arguments.FirstOrDefault(argument => argument.StartsWith(ListenFlag, StringComparison.Ordinal)) switch
        {
            null => null,
            var urls when !urls.Contains("https://", StringComparison.Ordinal) => Plaintext,
            var urls when urls.Contains("http://", StringComparison.Ordinal) => Permissive,
            _ => arguments.Contains(RequireCertificateFlag) ? Mutual : Server,
        };
    }

    /// <summary>
    /// Returns the client TLS modes that members are running in, and the modes that they would use if their pods were
    /// recreated.
    /// </summary>
    public static IEnumerable<string> Running(ClusterView view) => view.MemberPodSpecs.Select(FromPod).OfType<string>();

    /// <summary>Returns the spec with a client mode that is compatible with all running members.</summary>
    internal static StoreClusterSpec Compatible(StoreClusterSpec spec, ClusterView view) =>
        Running(view).All(mode => AreCompatible(mode, spec.Tls.Client.Mode)) ? spec : spec.WithClientMode(Permissive);

    /// <summary>
    /// Returns the URL scheme that clients should use. It changes to the spec's scheme once every member supports it.
    /// </summary>
    public static string ClientScheme(ClusterView view)
    {
        var desired = Scheme(view.Spec.Tls.Client.Mode);
        return Running(view)
            .Where(mode => mode != Permissive)
            .Select(Scheme)
            .FirstOrDefault(scheme => scheme != desired)
            ?? desired;
    }

    /// <summary>
    /// Returns whether every member requires a client certificate, both now and after the rolling update.
    /// </summary>
    public static bool RequireCertificates(ClusterView view) =>
        Running(view).Append(view.Spec.Tls.Client.Mode).All(mode => mode == Mutual);

    /// <summary>
    /// Returns whether the port uses TLS. In Plaintext mode, the client port does not use TLS, so the operator cannot
    /// perform a handshake on it.
    /// </summary>
    public static bool ServesTls(V1Pod? pod, TlsSide side) => side == TlsSide.Peer || FromPod(pod?.Spec) != Plaintext;

    static bool AreCompatible(string one, string other) =>
        one == Permissive || other == Permissive || Scheme(one) == Scheme(other);
}
