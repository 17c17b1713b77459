using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Auth;

/// <summary>A change of users, passwords or of whether they count. The shell reads the passwords, which are in no
/// step and so in no log, and asks the API server first whether the StoreCluster is still the one that this was
/// decided from.</summary>
public abstract record AuthChange(string Description) : Step(Description);

/// <summary>From here on authentication is the operator's doing.</summary>
public sealed record TakeAuth() : Step.Journal("turning authentication on")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            Auth = new AuthStatus(),
        };
}

/// <summary>Makes its Secret, with a random password.</summary>
public sealed record CreateLogin(SystemUser Login)
    : AuthChange(Login == SystemUser.Agents ? "giving the backup agents a login" : "turning authentication on");

/// <summary>Recreates root, <see cref="SystemUser.Operator"/> and the client certificate's user, revokes the role
/// root from all other users, and enables authentication. Any client could have changed users until now.</summary>
public sealed record EnableAuth() : AuthChange("turning authentication on");

/// <summary><see cref="MemberAuth.ClientUser"/> exists and has <see cref="SystemUser.ReadWriteRole"/>.</summary>
public sealed record GiveClientRole() : AuthChange("creating the user of the client certificate");

/// <summary>As root, because the members do not let <see cref="SystemUser.Operator"/> in.</summary>
public sealed record RestoreLogin() : AuthChange($"restoring the user {SystemUser.Operator.User}");

/// <summary><see cref="SystemUser.Operator"/> gets the password of its new Secret, as itself.</summary>
public sealed record RenewLogin() : AuthChange($"giving {SystemUser.Operator.User} the password in its new Secret");

public sealed record SetRootPassword() : AuthChange("giving root the password in its Secret");

public sealed record LatchRootPassword(string Version) : Step.Journal("giving root the password in its Secret")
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
public sealed record GiveAgentsRole() : AuthChange("giving the backup agents a login");

/// <param name="Access"><see cref="AgentAccess.Wanted"/>.</param>
public sealed record LatchAgents(string Access) : Step.Journal("giving the backup agents a login")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            Auth = (status.Auth ?? new()) with { AgentLogin = Access },
        };
}

/// <summary>Everybody may do everything again. Users and roles stay.</summary>
public sealed record DisableAuth() : AuthChange("turning authentication off");

/// <summary>The user and its Secret go, in this order.</summary>
public sealed record DeleteLogin(SystemUser Login, string SecretUid)
    : AuthChange(Login == SystemUser.Agents ? "deleting the login of the backup agents" : "turning authentication off");

public sealed record ReleaseAuth() : Step.Journal("turning authentication off")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) => status with { Auth = null };
}
