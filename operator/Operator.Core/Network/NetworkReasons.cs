using Operator.Api;

namespace Operator.Core.Network;

public static class NetworkReasons
{
    [ReasonInfo(ReasonClass.InProgress, Troubleshooting.Spec, GraceSeconds = 300)]
    public static readonly Reason AddressPending = Reason.Named();
}
