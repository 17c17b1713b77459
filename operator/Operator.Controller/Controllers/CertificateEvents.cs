using Operator.Api;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;
using Operator.Core.Tls;

namespace Operator.Controller.Controllers;

/// <summary>
/// Records certificate events for <c>kubectl describe</c>. Initial issuance is not recorded, because it would add ten
/// events to every new cluster.
/// </summary>
static class CertificateEvents
{
    public static void Record(EventRecorder events, StoreCluster cluster, Step step)
    {
        switch (step)
        {
            case IssueCertificate { IsRenewal: true } issue:
                events.Normal(cluster, "CertificateRenewed", $"renewed {issue.Desired.Secret}: {issue.Cause}");
                break;
            case Rotate { Rotation.Phase: RotationStatus.Announcing } rotate:
                events.Normal(
                    cluster,
                    "CARotationStarted",
                    $"the {rotate.Side.ToName()} CA is being rotated: {rotate.Rotation.Reason}"
                );
                break;
            case CreateCA { Existing: null } created when cluster.Status?.BootstrappedAt is not null:
                events.Warning(
                    cluster,
                    "CAReplaced",
                    $"the {created.Side.ToName()} CA was lost or is distrusted, so a new one was created."
                        + " Connections fail until the members have loaded their new certificates"
                        + (created.Side == TlsSide.Client ? "; restart the clients with the new client Secret" : "")
                );
                break;
            case FinishRotation rotated:
                events.Normal(cluster, "CARotated", $"the {rotated.Side.ToName()} CA was rotated");
                break;
        }
    }
}
