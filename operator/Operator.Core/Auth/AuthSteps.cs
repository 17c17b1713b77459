using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Auth;

/// <summary>
/// A change to users, passwords or the authentication state. Steps contain no passwords, so logging a step cannot leak
/// a password. The controller reads the passwords when it executes the step. It first checks with the API server that
/// the StoreCluster has not changed since the step was planned.
/// </summary>
public closed record AuthChange(string Description) : Step(Description);

/// <summary>A change that is sent to a member.</summary>
public closed record UserChange(string Description) : AuthChange(Description);

/// <summary>A change that needs the passwords in the Secrets.</summary>
public closed record CredentialChange(string Description) : UserChange(Description);

/// <summary>Records in status that the operator manages authentication.</summary>
public sealed record ManageAuth() : Step.Journal("enabling authentication")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            Auth = new AuthStatus(),
        };
}

/// <summary>Creates the Secret of a system user, with a random password unless the sites must share it.</summary>
public sealed record CreateLogin(SystemUser Login)
    : AuthChange(Login == SystemUser.Agents ? "creating credentials for the backup agents" : "enabling authentication");

/// <summary>
/// Recreates root, <see cref="SystemUser.Operator"/> and the client certificate's user, revokes the root role from all
/// other users, and enables authentication. Existing users are not trusted, because any client could modify them while
/// authentication was disabled.
/// </summary>
public sealed record EnableAuth() : CredentialChange("enabling authentication");

/// <summary>
/// Ensures that <see cref="MemberAuth.ClientUser"/> exists and has <see cref="SystemUser.ReadWriteRole"/>.
/// </summary>
public sealed record GrantClientRole() : CredentialChange("creating the user for the client certificate");

/// <summary>
/// Uses the root credentials to restore <see cref="SystemUser.Operator"/> after the members have rejected that user.
/// </summary>
public sealed record RestoreLogin() : CredentialChange($"restoring the user {SystemUser.Operator.User}");

/// <summary>
/// Sets the password of <see cref="SystemUser.Operator"/> to the value in its new Secret. The request uses that user's
/// existing session.
/// </summary>
public sealed record RenewLogin()
    : CredentialChange($"setting the password of {SystemUser.Operator.User} from its new Secret");

/// <summary>
/// Makes the operator verify its passwords again after a promotion, because the previous primary may have changed them.
/// </summary>
public sealed record ForgetPasswords(long Epoch) : Step.Journal("verifying the passwords after a promotion")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            Auth = new AuthStatus { Epoch = Epoch },
        };
}

public sealed record SetRootPassword() : CredentialChange("setting the root password from its Secret");

public sealed record RecordRootPassword(string Version) : Step.Journal("setting the root password from its Secret")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            Auth = (status.Auth ?? new()) with { RootSecretVersion = Version },
        };
}

/// <summary>
/// Ensures that the <see cref="SystemUser.Agents"/> user exists and has the password from its Secret. The user is
/// granted <see cref="SystemUser.BackupRole"/> and must not have the root role.
/// </summary>
public sealed record GrantAgentRole() : CredentialChange("creating credentials for the backup agents");

/// <summary>Records in status that the backup agents have been granted access.</summary>
/// <param name="Access">The value of <see cref="AgentAccess.Desired"/>.</param>
public sealed record RecordAgentAccess(string Access) : Step.Journal("creating credentials for the backup agents")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            Auth = (status.Auth ?? new()) with { AgentLogin = Access },
        };
}

/// <summary>Disables authentication, which gives every client full access. Users and roles are preserved.</summary>
public sealed record DisableAuth() : UserChange("disabling authentication");

/// <summary>Deletes a system user and then its Secret.</summary>
public sealed record DeleteLogin(SystemUser Login, string SecretUid)
    : UserChange(
        Login == SystemUser.Agents ? "deleting the credentials of the backup agents" : "disabling authentication"
    );

/// <summary>Deletes the agents' Secret, so that it is recreated with the password that all sites share.</summary>
public sealed record DeleteAgentSecret(string SecretUid) : AuthChange("replacing the credentials of the backup agents");

public sealed record ReleaseAuth() : Step.Journal("disabling authentication")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) => status with { Auth = null };
}
