using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>Issues, renews and mounts certificates, and rotates CAs.</summary>
sealed class TlsFeature : Feature
{
    public override IEnumerable<string?> Validate(StoreCluster cluster) => [TlsValidation.Check(cluster)];

    public override IEnumerable<IKubernetesObject<V1ObjectMeta>> Children(ClusterView view) =>
        [.. view.Secrets.Where(secret => !SecretRetention.IsReleased(view, secret)), .. view.Tls.Certificates];

    public override void ConfigureTemplate(PodBuilder pod)
    {
        pod.Store.Args = [.. pod.Store.Args, .. MemberTls.Arguments(pod.Cluster)];
        pod.Store.VolumeMounts = [.. pod.Store.VolumeMounts, .. TlsSides.All.Select(MemberTls.Mount)];
    }

    public override void ConfigureMember(PodBuilder pod, MemberIdentity member) =>
        pod.AddVolumes(MemberTls.Volumes(member.Name));

    public override IEnumerable<(string Type, ConditionValue? Value)> ReportConditions(
        Diagnosis diagnosis,
        Plan plan
    ) => [(ConditionTypes.CertificatesReady, CertificatesReadyCondition.Evaluate(diagnosis))];

    public override StoreClusterStatus ReportStatus(StoreClusterStatus status, Diagnosis diagnosis) =>
        status with
        {
            Tls = CertificateReport.Build(diagnosis),
        };
}
