using Operator.Api;

namespace Operator.Core.Migration;

public static class MigrationReasons
{
    [ReasonInfo(ReasonClass.InProgress)]
    public static readonly Reason CopyingEtcd = Reason.Named();

    [ReasonInfo(ReasonClass.Recovering)]
    public static readonly Reason MigrationLagging = Reason.Named();

    [ReasonInfo(ReasonClass.NeedsAction, Troubleshooting.Backups)]
    public static readonly Reason MigrationFailed = Reason.Named(),
        EtcdCredentialsRejected = Reason.Named(),
        EtcdUnreachable = Reason.Named();
}
