using Operator.Core.Model;
using Operator.Core.Replication;

namespace Operator.Core.Auth;

/// <summary>Handles authentication on a standby, shadow or fenced cluster, whose users cannot be changed.</summary>
/// <remarks>
/// A standby has the primary's users, so <see cref="SystemUser.Operator"/> has the password of the other site. The
/// operator authenticates as root instead, and restores its own users after a promotion. It does not enable
/// authentication on a new standby either, so that the members reject clients until the primary's users arrive.
/// </remarks>
static class StandbyAuth
{
    public static Decision? Reconcile(ClusterView view, AuthObservation auth)
    {
        if (AuthRules.CheckSecrets(view, auth) is { } problem)
            return problem;
        return auth is { RootHasPassword: true, Root.Version: { } version } ? new RecordRootPassword(version)
            : view.Spec.IsAuthRequested ? AuthRules.ReconcileAgentSecret(view, auth.Agents)
            : null;
    }

    /// <summary>Computes the AuthReady condition once the state of authentication is known.</summary>
    public static ConditionValue Evaluate(ClusterView view, AuthObservation auth) =>
        auth switch
        {
            { Enabled: false } when view.AwaitsData => ConditionValue.False(
                AuthReasons.EnablingAuth,
                $"waiting for the users of {view.SourceName}"
            ),
            _ when auth.Enabled != view.Spec.IsAuthRequested => ConditionValue.False(
                AuthReasons.PrimaryAuthDiffers,
                $"authentication is replicated from {view.SourceName}; set spec.auth if, and only if, it is"
                    + " enabled there"
            ),
            { RootHasPassword: false } => ConditionValue.False(
                AuthReasons.PrimaryAuthDiffers,
                $"Secret {view.Spec.Auth!.RootSecret.Name} does not contain the root password of"
                    + $" {view.SourceName}; store that password in it"
            ),
            _ => ConditionValue.True(
                ReplicationReasons.Standby,
                $"users and passwords are replicated from {view.SourceName}"
            ),
        };
}
