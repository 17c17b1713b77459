using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using static Operator.Api.ClientTlsSpec;

namespace Operator.Core.Tls;

/// <summary>spec.tls.client.mode as members run it. During a rolling update they differ from the spec and from each
/// other.</summary>
/// <remarks>Clients of Plaintext cannot connect to Server or Mutual, and vice versa, so these never run at the same
/// time. CEL rejects the direct change, but it does not see the pods:
///   1. the mode changes from Plaintext to Permissive, and one of three members is restarted;
///   2. the mode changes to Mutual, and the next member would be restarted in it;
///   3. no client could then connect to all members.
/// Therefore members are restarted in Permissive until none is left in the incompatible mode.</remarks>
public static class ClientModes
{
    const string ListenFlag = "--listen-client-urls=",
        RequireCertificateFlag = "--client-cert-auth";

    public static StoreClusterSpec WithClientMode(this StoreClusterSpec spec, string mode) =>
        spec with
        {
            Tls = spec.Tls with { Client = spec.Tls.Client with { Mode = mode } },
        };

    /// <summary>The scheme that members advertise in this mode, and that the operator and backup agents use.</summary>
    public static string Scheme(string mode) => mode == Plaintext ? "http" : "https";

    /// <summary>The store's flags. As in etcd, a CA file makes client certificates mandatory, so only Mutual has
    /// one.</summary>
    internal static IEnumerable<string> Arguments(string mode)
    {
        var directory = MemberTls.Folder(TlsSide.Client);
        // 0.0.0.0 rather than [::], which a node without IPv6 rejects.
        string[] schemes = mode == Permissive ? ["https", "http"] : [Scheme(mode)];
        yield return ListenFlag + string.Join(',', schemes.Select(scheme => $"{scheme}://0.0.0.0:{Ports.Client}"));
        if (mode == Plaintext)
            yield break;
        yield return $"--cert-file={directory}/{CertificateSecret.CertificateEntry}";
        yield return $"--key-file={directory}/{CertificateSecret.KeyEntry}";
        if (mode != Mutual)
            yield break;
        yield return $"--trusted-ca-file={directory}/{CertificateSecret.AuthorityEntry}";
        yield return RequireCertificateFlag;
    }

    /// <summary>The mode of a pod or pod template; null if it does not run a member.</summary>
    public static string? Of(V1PodSpec? pod)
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

    /// <summary>The modes that members run, or would run if their pods were recreated.</summary>
    public static IEnumerable<string> Running(ClusterView view) => view.MemberPodSpecs.Select(Of).OfType<string>();

    /// <summary>The spec from which members can be restarted now.</summary>
    internal static StoreClusterSpec Compatible(StoreClusterSpec spec, ClusterView view) =>
        Running(view).All(mode => Accepts(mode, spec.Tls.Client.Mode)) ? spec : spec.WithClientMode(Permissive);

    /// <summary>The scheme that clients should use: that of the spec as soon as every member serves it.</summary>
    public static string ClientScheme(ClusterView view)
    {
        var wanted = Scheme(view.Spec.Tls.Client.Mode);
        return Running(view).Where(mode => mode != Permissive).Select(Scheme).FirstOrDefault(scheme => scheme != wanted)
            ?? wanted;
    }

    /// <summary>Whether a client needs a certificate at every member, now and after the rolling update.</summary>
    public static bool RequireCertificates(ClusterView view) =>
        Running(view).Append(view.Spec.Tls.Client.Mode).All(mode => mode == Mutual);

    /// <summary>False for the client port of a pod in Plaintext, where no handshake can be observed.</summary>
    public static bool ServesTls(V1Pod? pod, TlsSide side) => side == TlsSide.Peer || Of(pod?.Spec) != Plaintext;

    static bool Accepts(string one, string other) =>
        one == Permissive || other == Permissive || Scheme(one) == Scheme(other);
}
