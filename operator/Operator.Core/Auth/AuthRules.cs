using Operator.Core.Model;
using Operator.Core.Replication;

namespace Operator.Core.Auth;

/// <summary>Enables and disables authentication, and keeps the root password in sync with its Secret.</summary>
static class AuthRules
{
    /// <summary>
    /// Records in the status that the operator manages authentication, and then creates the login Secrets. This rule
    /// runs before any member is created. Members need the operator's Secret to start (see <see cref="MemberAuth"/>),
    /// and the kubelet takes minutes to add the agents' Secret to a running pod.
    /// </summary>
    public static Decision? Prepare(Diagnosis diagnosis) =>
        diagnosis.View switch
        {
            { Spec.IsAuthRequested: false } or { Auth: null } => null,
            { Auth.LoginSecretError: { } error } view => view.IsBootstrapped
                ? null
                : new Decision.Halt(AuthReasons.OperatorSecretUnreadable, ReadErrorMessage(view, error)),
            { Status.Auth: null } => new ManageAuth(),
            { Auth.LoginSecretUid: null } => new CreateLogin(SystemUser.Operator),
            { Spec.Backup: not null, Auth.Agents: { SecretUid: null, SecretError: null } } => new CreateLogin(
                SystemUser.Agents
            ),
            _ => null,
        };

    /// <summary>Reconciles authentication after the cluster is bootstrapped.</summary>
    /// <remarks>
    /// Authentication is enabled in these steps:
    /// 1. The operator records in the status that it manages authentication.
    /// 2. One idempotent step creates the users and enables authentication.
    /// 3. The user named in the client certificate is granted its role whenever the role is missing.
    /// 4. The operator verifies that root can authenticate with the password in the Secret, and records the Secret's
    ///    version in the status. When the Secret changes, the operator tests the new password. If the password is
    ///    rejected, the operator sets it and tests it again. No password hash is stored, so after a crash the same test
    ///    shows whether the password was already changed.
    /// 5. The backup agents get their own credentials (see <see cref="ReconcileAgents"/>).
    /// Authentication is disabled once no member requires it. The operator then deletes its users and Secrets, and
    /// finally clears the record in the status.
    /// </remarks>
    public static Decision? Reconcile(Diagnosis diagnosis)
    {
        if (diagnosis.View.Auth is not { } auth)
            return null;
        if (auth is { Enabled: true, AuthenticatedAs: LoginUser.None })
            return auth.IsLockedOut
                ? new Decision.Halt(AuthReasons.LockedOut, LockedOutMessage(diagnosis.View, auth))
                : null;
        if (!diagnosis.View.IsPrimary)
            return StandbyAuth.Reconcile(diagnosis.View, auth);
        if (diagnosis.View is { Status.Auth: { } status, Replication.Epoch: var epoch } && epoch != (status.Epoch ?? 0))
            return new ForgetPasswords(epoch);
        // Renew the login before checking the root Secret. If all Secrets were deleted, the current session is the only
        // way to set the passwords.
        if (
            diagnosis.View.Spec.IsAuthRequested
            && auth is { AuthenticatedAs: LoginUser.Operator, IsLoginSecretNew: true, LoginSecretUid: not null }
        )
            return new RenewLogin();
        if (CheckSecrets(diagnosis.View, auth) is { } decline)
            return decline;
        return diagnosis.View.Spec.IsAuthRequested ? Enable(diagnosis.View, auth) : Disable(diagnosis.View, auth);
    }

    /// <summary>
    /// Declines the step if the Secret with the setup password is missing, because a restarted member would fail to
    /// start.
    /// </summary>
    public static Decision.Decline? CheckStartable(ClusterView view) =>
        view is { Spec.IsAuthRequested: true, Auth.LoginSecretUid: null }
            ? new Decision.Decline(
                AuthReasons.OperatorSecretUnreadable,
                $"members cannot start without Secret {SystemUser.Operator.SecretOf(view.Name)}; see the AuthReady"
                    + $" condition"
            )
            : null;

    /// <summary>
    /// Declines the step if a required Secret cannot be used. The message explains how to fix the Secret.
    /// </summary>
    public static Decision.Decline? CheckSecrets(ClusterView view, AuthObservation auth)
    {
        if (view.Spec.IsAuthRequested && auth.Root is { Version: null } root)
            return new Decision.Decline(root.Reason, root.Message);
        return auth.LoginSecretError is { } error
            ? new(AuthReasons.OperatorSecretUnreadable, ReadErrorMessage(view, error))
            : null;
    }

    static string ReadErrorMessage(ClusterView view, string error) =>
        $"the operator cannot read its own Secret {SystemUser.Operator.SecretOf(view.Name)}: {error}";

    static Decision? Enable(ClusterView view, AuthObservation auth)
    {
        if (auth.Enabled is not { } enabled || auth.LoginSecretUid is null)
            return null;
        if (!enabled)
            return new EnableAuth();
        if (auth.AuthenticatedAs == LoginUser.Root)
            return new RestoreLogin();
        if (auth.ClientUserLacksRole)
            return new GrantClientRole();
        var version = auth.Root!.Version!;
        if (view.Status.Auth?.RootSecretVersion != version && auth.RootHasPassword is { } has)
            return has ? new RecordRootPassword(version) : new SetRootPassword();
        return ReconcileAgents(view, auth.Agents);
    }

    /// <summary>
    /// Creates the agents' Secret, then creates the agents' user with its password and role, and finally records the
    /// granted access in the status.
    /// </summary>
    static Decision? ReconcileAgents(ClusterView view, AgentAccess agents)
    {
        if (!SystemUser.NeedsAgents(view.Spec))
            return agents.SecretUid is { } unused ? new DeleteLogin(SystemUser.Agents, unused) : null;
        if (ReconcileAgentSecret(view, agents) is { } secret)
            return secret;
        if (RoleUnknown(agents) is { } unknown)
            return unknown;
        return agents.IsGranted switch
        {
            false => new GrantAgentRole(),
            true => new RecordAgentAccess(agents.Desired),
            null => null,
        };
    }

    /// <summary>
    /// Declines the step if a member does not support the backup role. There is no fallback to the root role, because a
    /// compromised member could then obtain root access by reporting the backup role as unknown.
    /// </summary>
    public static Decision.Decline? RoleUnknown(AgentAccess agents) =>
        agents.WithoutRole.Count > 0
            ? new Decision.Decline(
                AuthReasons.BackupRoleUnknown,
                $"cannot create credentials for the backup agents, because role {SystemUser.BackupRole} is unknown to"
                    + $" {string.Join(", ", agents.WithoutRole)}; every version of the store supports this role, so"
                    + $" check which image is running on those members"
            )
            : null;

    /// <summary>Creates the agents' Secret, with the password that all sites share if there are any.</summary>
    public static Decision? ReconcileAgentSecret(ClusterView view, AgentAccess agents) =>
        agents switch
        {
            { SecretError: { } error } => new Decision.Decline(
                AuthReasons.AgentSecretUnreadable,
                $"the operator cannot read Secret {SystemUser.Agents.SecretOf(view.Name)}, which contains the"
                    + $" credentials of the backup agents: {error}"
            ),
            { SecretUid: null } => new CreateLogin(SystemUser.Agents),
            { DiffersFromSites: true } => new DeleteAgentSecret(agents.SecretUid),
            _ => null,
        };

    static Decision? Disable(ClusterView view, AuthObservation auth) =>
        auth.Enabled switch
        {
            null => null,
            _ when view.MemberPodSpecs.Any(MemberAuth.IsRequired) => null,
            true => new DisableAuth(),
            false when auth.Agents.SecretUid is { } uid => new DeleteLogin(SystemUser.Agents, uid),
            false when auth.LoginSecretUid is { } uid => new DeleteLogin(SystemUser.Operator, uid),
            false => new ReleaseAuth(),
        };

    public static string LockedOutMessage(ClusterView view, AuthObservation auth)
    {
        var password = view.IsPrimary ? "the current root password" : $"the root password of {view.SourceName}";
        var remedy = view.Spec.Auth?.RootSecret is { } secret
            ? $"store {password} in key {secret.Key} of Secret {secret.Name}"
            : $"set spec.auth.rootSecretRef to a Secret that contains {password}";
        // A member reads the setup password only when it starts.
        if (view.Pods.FirstOrDefault(pod => MemberAuth.IsRequired(pod.Spec)) is { } member)
            remedy = $"delete pod {member.Metadata.Name}, so that it loads the operator's new credentials, or {remedy}";
        return $"authentication is enabled, and the members reject the credentials of both {SystemUser.Operator.User}"
            + $" and root; {remedy}{(auth.Root is { Version: null, Message: { } detail } ? $" ({detail})" : "")}";
    }
}
