using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Auth;

/// <summary>True when authentication is as the spec wants it: on, with root's password the Secret's. Absent without
/// spec.auth, once authentication is off.</summary>
static class AuthReadyCondition
{
    public static ConditionValue? Judge(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (view.Auth is not { } auth)
            return null;
        if (diagnosis.InvalidSpec is { } invalid)
            return ConditionValue.Unknown(Reason.InvalidSpec, invalid);
        if (auth.IsLockedOut)
            return ConditionValue.False(AuthReasons.LockedOut, AuthRules.Locked(view, auth));
        if (AuthRules.Unusable(view, auth) is { } unusable)
            return ConditionValue.False(unusable.Reason, unusable.Message);
        if (view.Formed && Disagreement(auth) is { } disagreement)
            return ConditionValue.False(Reason.MembersDisagree, disagreement);
        if (auth.Enabled is not { } enabled || auth is { Enabled: true, LoggedInAs: LoginUser.None })
            return ConditionValue.Unknown(
                Reason.NotObserved,
                view.Formed ? "no quorum could be asked" : "the cluster has not formed yet"
            );
        if (!view.Spec.WantsAuth)
            return ConditionValue.False(AuthReasons.DisablingAuth, "authentication is disabled after a rolling update");
        if (!enabled || auth.ClientUserLacksRole)
            return ConditionValue.False(AuthReasons.EnablingAuth, "authentication is being turned on");
        if (AuthRules.RoleUnknown(auth.Agents) is { } unknown)
            return ConditionValue.False(unknown.Reason, unknown.Message);
        return view.Status.Auth?.RootSecretVersion == auth.Root!.Version && auth.LoggedInAs == LoginUser.Operator
            ? ConditionValue.True(
                AuthReasons.AuthEnabled,
                $"root was given the password in Secret {view.Spec.Auth!.RootSecret!.Name}"
            )
            : ConditionValue.False(
                AuthReasons.PasswordChanging,
                $"root has yet to get the password in Secret {view.Spec.Auth!.RootSecret!.Name}"
            );
    }

    /// <summary>Names those who say otherwise than most do. Null when there are none.</summary>
    static string? Disagreement(AuthObservation auth)
    {
        // While most say nothing, those are named who would have passwords sent to them.
        var denied = auth.Enabled == false;
        var alone = auth.Said.Where(said => said.Value == denied).Select(said => said.Key).Order().ToList();
        return alone.Count == 0
            ? null
            : $"that authentication is {(denied ? "on" : "off")} is said by {string.Join(", ", alone)}, and not by most"
                + " members; no password is sent there. If it stays so, somebody may have taken that member over";
    }

    /// <summary>What is not there yet although the spec asks for it: a cluster that is to ask everybody and asks nobody
    /// is not ready.</summary>
    public static ConditionValue? Missing(Diagnosis diagnosis) =>
        diagnosis.View.Spec.WantsAuth
        && diagnosis.View.Auth is not { Enabled: true }
        && Judge(diagnosis) is { Status: not "True" } value
            ? value
            : null;
}
