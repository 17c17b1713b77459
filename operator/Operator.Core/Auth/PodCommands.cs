using k8s.Models;
using Operator.Core.Model;
using Operator.Core.Tls;
using Operator.Core.Workload;

namespace Operator.Core.Auth;

/// <summary>
/// Sets the variables with which store and etcdctl commands in a member's container connect to that member as root.
/// This grants nothing new, because a user who can run them can also read the data directory.
/// </summary>
static class PodCommands
{
    public static void AddTo(PodBuilder pod)
    {
        var cluster = pod.Cluster;
        var scheme = ClientModes.Scheme(cluster.Spec.Tls.Client.Mode);
        // A provided certificate does not have to be valid for localhost.
        var host = $"$(POD_NAME).{Names.PeerService(cluster.Name())}.{cluster.Namespace()}.svc";
        var directory = MemberTls.DirectoryPath(TlsSide.Client);
        List<V1EnvVar> variables =
        [
            FieldVariable.Create("POD_NAME", "metadata.name"),
            Variable("ENDPOINTS", $"{scheme}://{host}:{Ports.Client}"),
            Variable("CACERT", $"{directory}/{CertificateSecret.CAEntry}"),
            Variable("CERT", $"{directory}/{CertificateSecret.CertificateEntry}"),
            Variable("KEY", $"{directory}/{CertificateSecret.KeyEntry}"),
        ];
        if (cluster.Spec.IsAuthRequested)
            variables.Add(Variable("USER", $"root:$({MemberAuth.PasswordVariable})"));
        pod.Store.Env = [.. pod.Store.Env ?? [], .. variables];
    }

    static V1EnvVar Variable(string flag, string value) => new() { Name = $"ETCDCTL_{flag}", Value = value };
}
