using Operator.Core.Model;

namespace Operator.Core.Auth;

/// <summary>Turning authentication on and off, and keeping root's password what the Secret says.</summary>
static class AuthRules
{
    /// <summary>Members need the operator's Secret to start (<see cref="MemberAuth"/>), so it precedes them. Before
    /// that, status records that the operator manages authentication.</summary>
    public static Decision? Prepare(Diagnosis diagnosis) =>
        diagnosis.View switch
        {
            { Spec.WantsAuth: false } or { Auth: null } => null,
            { Auth.LoginSecretUnread: { } error } view => view.Formed
                ? null
                : new Decision.Halt(AuthReasons.LoginSecretUnreadable, Unread(view, error)),
            { Status.Auth: null } => new TakeAuth(),
            { Auth.LoginSecretUid: null } => new CreateLogin(SystemUser.Operator),
            _ => null,
        };

    /// <summary>
    /// On, once the cluster has formed:
    ///   1. status records that the operator manages authentication;
    ///   2. users are created and authentication is enabled, in one step that can be repeated;
    ///   3. the user of the client certificate keeps its role;
    ///   4. root is let in with the Secret's password, and status says which version of the Secret that was. When there
    ///      is a later one, its password is tried, set if it is refused, and tried again: no hash of a password is kept
    ///      anywhere, and after a crash the trial tells what had happened.
    ///   5. backup agents have a login of their own (<see cref="KeepAgents"/>).
    /// Off again, once no member requires it: turned off, the operator's users and Secrets deleted, and the
    /// note in status last.
    /// </summary>
    public static Decision? Keep(Diagnosis diagnosis)
    {
        if (diagnosis.View.Auth is not { } auth)
            return null;
        if (auth is { Enabled: true, LoggedInAs: LoginUser.None })
            return auth.IsLockedOut ? new Decision.Halt(AuthReasons.LockedOut, Locked(diagnosis.View, auth)) : null;
        // Before root's Secret is checked: if all Secrets were deleted, only the current session can set the passwords.
        if (
            diagnosis.View.Spec.WantsAuth
            && auth is { LoggedInAs: LoginUser.Operator, IsLoginSecretNew: true, LoginSecretUid: not null }
        )
            return new RenewLogin();
        if (Unusable(diagnosis.View, auth) is { } decline)
            return decline;
        return diagnosis.View.Spec.WantsAuth ? TurnOn(diagnosis.View, auth) : TurnOff(diagnosis.View, auth);
    }

    /// <summary>Why a restarted member would not start: the Secret with its setup password is not there.</summary>
    public static Decision.Decline? Unstartable(ClusterView view) =>
        view is { Spec.WantsAuth: true, Auth.LoginSecretUid: null }
            ? new Decision.Decline(
                AuthReasons.LoginSecretUnreadable,
                $"members need Secret {SystemUser.Operator.SecretOf(view.Name)} to start; see the condition AuthReady"
            )
            : null;

    /// <summary>A Secret that is needed and cannot be used, and what to do about it.</summary>
    public static Decision.Decline? Unusable(ClusterView view, AuthObservation auth)
    {
        if (view.Spec.WantsAuth && auth.Root is { Version: null } root)
            return new Decision.Decline(root.Reason, root.Message);
        return auth.LoginSecretUnread is { } error ? new(AuthReasons.LoginSecretUnreadable, Unread(view, error)) : null;
    }

    static string Unread(ClusterView view, string error) =>
        $"the operator cannot read its own Secret {SystemUser.Operator.SecretOf(view.Name)}: {error}";

    static Decision? TurnOn(ClusterView view, AuthObservation auth)
    {
        if (auth.Enabled is not { } enabled || auth.LoginSecretUid is null)
            return null;
        if (!enabled)
            return new EnableAuth();
        if (auth.LoggedInAs == LoginUser.Root)
            return new RestoreLogin();
        if (auth.ClientUserLacksRole)
            return new GiveClientRole();
        var version = auth.Root!.Version!;
        if (view.Status.Auth?.RootSecretVersion != version && auth.RootHasPassword is { } has)
            return has ? new LatchRootPassword(version) : new SetRootPassword();
        return KeepAgents(view, auth.Agents);
    }

    /// <summary>Their Secret first, then the user with its password and role, then a note in status.</summary>
    static Decision? KeepAgents(ClusterView view, AgentAccess agents)
    {
        if (view.Spec.Backup is null)
            return agents.SecretUid is { } unused ? new DeleteLogin(SystemUser.Agents, unused) : null;
        if (agents.SecretUnread is { } error)
            return new Decision.Decline(
                AuthReasons.AgentLoginUnreadable,
                $"the operator cannot read its Secret {SystemUser.Agents.SecretOf(view.Name)}, with which backup"
                    + $" agents log in: {error}"
            );
        if (agents.SecretUid is null)
            return new CreateLogin(SystemUser.Agents);
        if (RoleUnknown(agents) is { } unknown)
            return unknown;
        return agents.Given switch
        {
            false => new GiveAgentsRole(),
            true => new LatchAgents(agents.Wanted),
            null => null,
        };
    }

    /// <summary>No other role is given instead: root's would be a present for whoever has taken over a member, and has
    /// it say so.</summary>
    public static Decision.Decline? RoleUnknown(AgentAccess agents) =>
        agents.WithoutRole.Count > 0
            ? new Decision.Decline(
                AuthReasons.BackupRoleUnknown,
                $"backup agents get no login while a member does not know the role {SystemUser.BackupRole}:"
                    + $" {string.Join(", ", agents.WithoutRole)}; every version of the store knows it, so see what runs"
                    + " there"
            )
            : null;

    static Decision? TurnOff(ClusterView view, AuthObservation auth) =>
        auth.Enabled switch
        {
            null => null,
            _ when view.MemberPodSpecs.Any(MemberAuth.IsRequired) => null,
            true => new DisableAuth(),
            false when auth.Agents.SecretUid is { } uid => new DeleteLogin(SystemUser.Agents, uid),
            false when auth.LoginSecretUid is { } uid => new DeleteLogin(SystemUser.Operator, uid),
            false => new ReleaseAuth(),
        };

    public static string Locked(ClusterView view, AuthObservation auth)
    {
        var cure = view.Spec.Auth?.RootSecret is { } secret
            ? $"put root's present password under the key {secret.Key} of Secret {secret.Name}"
            : "name a Secret with root's present password in spec.auth.rootSecretRef";
        return $"authentication is on, and the members let neither {SystemUser.Operator.User} nor root in;"
            + $" {cure}{(auth.Root is { Version: null, Message: { } why } ? $" ({why})" : "")}";
    }
}
