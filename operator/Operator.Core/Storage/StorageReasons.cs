using Operator.Api;

namespace Operator.Core.Storage;

public static class StorageReasons
{
    [ReasonInfo(ReasonClass.InProgress)]
    public static readonly Reason VolumeModifying = Reason.Named();

    [ReasonInfo(ReasonClass.NeedsAction, Troubleshooting.Storage)]
    public static readonly Reason StorageChangeUnsupported = Reason.Named();
}
