using Operator.Core;

namespace Operator.Controller;

/// <summary>Events about certificates, for <c>kubectl describe</c>.</summary>
static class CertificateEvents
{
    public static void Tell(EventRecorder events, StoreCluster cluster, Step step)
    {
        switch (step)
        {
            case Step.MintAuthority { Beside: null } mint:
                events.Normal(cluster, "AuthorityMade", $"the {mint.Side.Word()} CA was created");
                break;
            case Step.IssueCertificate issue:
                events.Normal(
                    cluster,
                    "CertificateIssued",
                    $"certificate {issue.Wanted.Secret} was issued: {issue.Why}"
                );
                break;
            case Step.Rotate { Rotation.Phase: RotationStatus.Announcing } rotate:
                events.Normal(
                    cluster,
                    "AuthorityRotation",
                    $"the {rotate.Side.Word()} CA is being rotated: {rotate.Rotation.Reason}"
                );
                break;
            case Step.FinishRotation rotated:
                events.Normal(cluster, "AuthorityRotated", $"the {rotated.Side.Word()} CA was rotated");
                break;
        }
    }
}
