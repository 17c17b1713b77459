using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Replication;

namespace Operator.Core.Auth;

/// <summary>
/// Computes the AuthReady condition. It is True when authentication is enabled and the root password matches the
/// Secret. The condition is removed once spec.auth is unset and authentication is disabled.
/// </summary>
static class AuthReadyCondition
{
    public static ConditionValue? Evaluate(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (view.Auth is not { } auth)
            return null;
        if (diagnosis.InvalidSpec is { } invalid)
            return ConditionValue.Unknown(Reason.InvalidSpec, invalid);
        if (auth.IsLockedOut)
            return ConditionValue.False(AuthReasons.LockedOut, AuthRules.LockedOutMessage(view, auth));
        if (AuthRules.CheckSecrets(view, auth) is { } unusable)
            return ConditionValue.False(unusable.Reason, unusable.Message);
        if (view.IsBootstrapped && Disagreement(auth) is { } disagreement)
            return ConditionValue.False(Reason.MembersDisagree, disagreement);
        if (auth.Enabled is not { } enabled || auth is { Enabled: true, AuthenticatedAs: LoginUser.None })
            return ConditionValue.Unknown(
                Reason.NotObserved,
                view.IsBootstrapped
                    ? "cannot read the authentication state from a quorum of members"
                    : "the cluster is not bootstrapped yet"
            );
        if (!view.IsPrimary)
            return StandbyAuth.Evaluate(view, auth);
        if (!view.Spec.IsAuthRequested)
            return ConditionValue.False(
                AuthReasons.DisablingAuth,
                "authentication will be disabled after a rolling update"
            );
        if (!enabled || auth.ClientUserLacksRole)
            return ConditionValue.False(AuthReasons.EnablingAuth, "authentication is being enabled");
        if (AuthRules.RoleUnknown(auth.Agents) is { } unknown)
            return ConditionValue.False(unknown.Reason, unknown.Message);
        return view.Status.Auth?.RootSecretVersion == auth.Root!.Version && auth.AuthenticatedAs == LoginUser.Operator
            ? ConditionValue.True(
                AuthReasons.AuthEnabled,
                $"the root password was set from Secret {view.Spec.Auth!.RootSecret!.Name}"
            )
            : ConditionValue.False(
                AuthReasons.PasswordChanging,
                $"the root password has not been set from Secret {view.Spec.Auth!.RootSecret!.Name} yet"
            );
    }

    /// <summary>
    /// Returns a message that names the members that disagree with the majority, or <c>null</c> if all members agree.
    /// </summary>
    static string? Disagreement(AuthObservation auth)
    {
        // If there is no majority, name the members that report authentication as disabled. Enabling authentication
        // would send passwords to those members.
        var isDisabled = auth.Enabled == false;
        var dissenters = auth
            .Reported.Where(report => report.Value == isDisabled)
            .Select(report => report.Key)
            .Order()
            .ToList();
        return dissenters.Count == 0
            ? null
            : $"authentication is reported as {(isDisabled ? "enabled" : "disabled")} by"
                + $" {string.Join(", ", dissenters)} but not by a majority of members, so no password is sent to the"
                + $" listed members. If this persists, a member may be compromised";
    }

    /// <summary>
    /// Returns the condition if the spec requires authentication but it has not been set up for this data yet. Such a
    /// cluster is not ready. Restored data has authentication enabled from the start, but with the backup's passwords.
    /// </summary>
    public static ConditionValue? Missing(Diagnosis diagnosis) =>
        diagnosis.View.Spec.IsAuthRequested
        && diagnosis.View
            is { Auth: not { Enabled: true } }
                or { IsPrimary: true, Status.Auth: null or { RootSecretVersion: null } }
        && Evaluate(diagnosis) is { Status: not "True" } value
            ? value
            : null;
}
