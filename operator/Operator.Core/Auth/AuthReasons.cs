using Operator.Api;

namespace Operator.Core.Auth;

public static class AuthReasons
{
    [ReasonInfo(ReasonClass.Settled)]
    public static readonly Reason AuthDisabled = Reason.Named(),
        AuthEnabled = Reason.Named();

    [ReasonInfo(ReasonClass.InProgress)]
    public static readonly Reason DisablingAuth = Reason.Named(),
        EnablingAuth = Reason.Named(),
        PasswordChanging = Reason.Named();

    [ReasonInfo(ReasonClass.NeedsAction, Troubleshooting.Security)]
    public static readonly Reason AgentSecretUnreadable = Reason.Named(),
        BackupRoleUnknown = Reason.Named(),
        LockedOut = Reason.Named(),
        OperatorSecretUnreadable = Reason.Named(),
        PrimaryAuthDiffers = Reason.Named(),
        RootPasswordUnusable = Reason.Named(),
        RootSecretKeyMissing = Reason.Named(),
        RootSecretMissing = Reason.Named(),
        RootSecretUnreadable = Reason.Named();
}
