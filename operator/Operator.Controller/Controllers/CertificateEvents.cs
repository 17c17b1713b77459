using Operator.Api;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;
using Operator.Core.Tls;

namespace Operator.Controller.Controllers;

/// <summary>Events about certificates, for <c>kubectl describe</c>. The first issuance has none: it would
/// add ten to every new cluster.</summary>
static class CertificateEvents
{
    public static void Record(EventRecorder events, StoreCluster cluster, Step step)
    {
        switch (step)
        {
            case IssueCertificate { IsRenewal: true } issue:
                events.Normal(cluster, "CertificateRenewed", $"renewed {issue.Wanted.Secret}: {issue.Why}");
                break;
            case Rotate { Rotation.Phase: RotationStatus.Announcing } rotate:
                events.Normal(
                    cluster,
                    "CARotationStarted",
                    $"the {rotate.Side.Word()} CA is being rotated: {rotate.Rotation.Reason}"
                );
                break;
            case FinishRotation rotated:
                events.Normal(cluster, "CARotated", $"the {rotated.Side.Word()} CA was rotated");
                break;
        }
    }
}
