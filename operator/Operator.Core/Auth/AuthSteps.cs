namespace Operator.Core;

public abstract partial record Step
{
    /// <summary>A change of users, passwords or of whether they count. The shell reads the passwords, which are in no
    /// step and so in no log, and asks the API server first whether the StoreCluster is still the one that this was
    /// decided from.</summary>
    public abstract record Authentication : Step
    {
        private protected Authentication() { }
    }

    /// <summary>From here on authentication is the operator's doing.</summary>
    public sealed record TakeAuth : Journal
    {
        public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
            status with
            {
                Auth = new AuthStatus(),
            };
    }

    /// <summary>Makes its Secret, with a random password.</summary>
    public sealed record CreateLogin(SystemUser Login) : Authentication;

    /// <summary>Recreates root, <see cref="SystemUser.Operator"/> and the client certificate's user, revokes the role
    /// root from all other users, and enables authentication. Any client could have changed users until now.</summary>
    public sealed record EnableAuth : Authentication;

    /// <summary><see cref="MemberAuth.ClientUser"/> exists and has <see cref="SystemUser.ReadWriteRole"/>.</summary>
    public sealed record GiveClientRole : Authentication;

    /// <summary>As root, because the members do not let <see cref="SystemUser.Operator"/> in.</summary>
    public sealed record RestoreLogin : Authentication;

    /// <summary><see cref="SystemUser.Operator"/> gets the password of its new Secret, as itself.</summary>
    public sealed record RenewLogin : Authentication;

    public sealed record SetRootPassword : Authentication;

    public sealed record LatchRootPassword(string Version) : Journal
    {
        public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
            status with
            {
                Auth = (status.Auth ?? new()) with { RootSecretVersion = Version },
            };
    }

    /// <summary>
    /// The user of <see cref="SystemUser.Agents"/> exists with the password of its Secret and
    /// <see cref="SystemUser.BackupRole"/>, and without the role root.
    /// </summary>
    public sealed record GiveAgentsRole : Authentication;

    /// <param name="Access"><see cref="AgentAccess.Wanted"/>.</param>
    public sealed record LatchAgents(string Access) : Journal
    {
        public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
            status with
            {
                Auth = (status.Auth ?? new()) with { AgentLogin = Access },
            };
    }

    /// <summary>Everybody may do everything again. Users and roles stay.</summary>
    public sealed record DisableAuth : Authentication;

    /// <summary>The user and its Secret go, in this order.</summary>
    public sealed record DeleteLogin(SystemUser Login, string SecretUid) : Authentication;

    public sealed record ReleaseAuth : Journal
    {
        public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
            status with
            {
                Auth = null,
            };
    }
}
