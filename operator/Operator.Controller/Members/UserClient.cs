using Grpc.Core;
using Operator.Controller.Errors;
using Operator.Core.Auth;
using Store.Protocol.Etcdserverpb;

namespace Operator.Controller.Members;

/// <summary>A user that the operator manages.</summary>
/// <param name="Password">The password, or <c>null</c> for a user that authenticates only by certificate.</param>
sealed record Account(string User, string? Password, string Role)
{
    /// <summary>Keeps the password out of logs.</summary>
    public override string ToString() => User;
}

/// <summary>Manages users and authentication through one member. Every change is idempotent.</summary>
sealed class UserClient(MemberSession member)
{
    public const string Root = "root";

    /// <summary>
    /// Error texts from the etcd API (rpctypes). They all have the status code FailedPrecondition, so only the text
    /// distinguishes them.
    /// </summary>
    const string Exists = "etcdserver: user name already exists",
        Unknown = "etcdserver: user name not found",
        NotGranted = "etcdserver: role is not granted to the user";

    /// <summary>
    /// Returns whether authentication is enabled, as confirmed by a quorum, or <c>null</c> if the member cannot
    /// determine it.
    /// </summary>
    public Task<bool?> IsEnabledAsync() =>
        member.TryAsync<bool?>(
            async () => (await member.Auth.AuthStatusAsync(new(), member.ShortTimeout)).Enabled,
            _ => null
        );

    /// <summary>Authenticates a user.</summary>
    /// <returns>
    /// A token on success, or a flag that indicates that the password was rejected. Neither is set if the member is a
    /// learner, has no quorum, or has authentication disabled.
    /// </returns>
    public Task<(string? Token, bool Denied)> AuthenticateAsync(string user, string password)
    {
        var request = new AuthenticateRequest { Name = user, Password = password };
        return member.TryAsync<(string?, bool)>(
            async () => ((await member.Auth.AuthenticateAsync(request, member.LongTimeout)).Token, false),
            error => (null, error.Code == StatusCode.InvalidArgument)
        );
    }

    /// <summary>
    /// Returns whether the member supports <see cref="SystemUser.BackupRole"/>, or <c>null</c> if it does not respond.
    /// </summary>
    public Task<bool?> SupportsBackupRoleAsync() =>
        member.TryAsync<bool?>(
            async () => (await member.Backup.RoleAsync(new(), member.ShortTimeout)).Name == SystemUser.BackupRole,
            error => error.Code == StatusCode.Unimplemented ? false : null
        );

    /// <summary>
    /// Returns the roles of a user, an empty list if the user does not exist, or <c>null</c> if the member does not
    /// respond.
    /// </summary>
    public Task<IReadOnlyList<string>?> RolesAsync(string user) =>
        member.TryAsync<IReadOnlyList<string>?>(
            async () => (await member.Auth.UserGetAsync(new() { Name = user }, member.LongTimeout)).Roles,
            error => error.Detail == Unknown ? [] : null
        );

    /// <summary>
    /// Returns whether the user exists but has no roles, or <c>null</c> if the member does not respond.
    /// </summary>
    public Task<bool?> IsUnassignedAsync(string user) =>
        member.TryAsync<bool?>(
            async () => (await member.Auth.UserGetAsync(new() { Name = user }, member.LongTimeout)).Roles.Count == 0,
            error => error.Detail == Unknown ? false : null
        );

    /// <summary>
    /// Ensures that the user exists with the account's password and role. Revokes the root role unless the account
    /// requires it.
    /// </summary>
    public Task<ReconcileError?> EnsureAsync(Account account) =>
        member.ChangeAsync(async () =>
        {
            var client = member.Auth;
            var options = member.LongTimeout;
            var (user, password, role) = account;
            if (!await IgnoringAsync(Exists, client.UserAddAsync(AddRequest(account), options)) && password is not null)
                await client.UserChangePasswordAsync(new() { Name = user, Password = password }, options);
            await client.UserGrantRoleAsync(new() { User = user, Role = role }, options);
            if (role != SystemUser.RootRole)
                await IgnoringAsync(NotGranted, client.UserRevokeRoleAsync(RevokeRootRequest(user), options));
        });

    /// <summary>
    /// Creates a user without roles. An existing user is deleted first, so that its password is lost.
    /// </summary>
    /// <param name="password">The password, or <c>null</c> for a user that authenticates only by certificate.</param>
    public async Task<ReconcileError?> RecreateAsync(string user, string? password) =>
        await DeleteAsync(user)
        ?? await member.ChangeAsync(async () =>
            await member.Auth.UserAddAsync(AddRequest(new(user, password, Role: "")), member.LongTimeout)
        );

    public Task<ReconcileError?> SetPasswordAsync(string user, string password) =>
        member.ChangeAsync(async () =>
            await member.Auth.UserChangePasswordAsync(new() { Name = user, Password = password }, member.LongTimeout)
        );

    public Task<ReconcileError?> DeleteAsync(params IReadOnlyList<string> users) =>
        member.ChangeAsync(async () =>
        {
            foreach (var user in users)
                await IgnoringAsync(Unknown, member.Auth.UserDeleteAsync(new() { Name = user }, member.LongTimeout));
        });

    /// <summary>
    /// Recreates the accounts, revokes the root role from all other users, and enables authentication.
    /// </summary>
    /// <remarks>
    /// Until authentication is enabled, any other client can also change users. Each change advances the auth revision
    /// by one. To detect interference, this method enables authentication only if its own changes account for the whole
    /// increase in the revision.
    /// </remarks>
    public Task<ReconcileError?> EnableAsync(IReadOnlyList<Account> accounts) =>
        member.ChangeAsync(async () =>
        {
            var client = member.Auth;
            var status = await client.AuthStatusAsync(new(), member.LongTimeout);
            if (status.Enabled)
                return;
            var revision = status.AuthRevision;
            foreach (var user in (await client.UserListAsync(new(), member.LongTimeout)).Users)
            {
                var changed = accounts.Any(account => account.User == user)
                    ? await IgnoringAsync(Unknown, client.UserDeleteAsync(new() { Name = user }, member.LongTimeout))
                    : await IgnoringAsync(
                        NotGranted,
                        client.UserRevokeRoleAsync(RevokeRootRequest(user), member.LongTimeout)
                    );
                revision += changed ? 1u : 0u;
            }
            foreach (var account in accounts)
            {
                await client.UserAddAsync(AddRequest(account), member.LongTimeout);
                await client.UserGrantRoleAsync(new() { User = account.User, Role = account.Role }, member.LongTimeout);
                revision += 2;
            }
            await client.AuthEnableAsync(new() { IfAuthRevision = revision }, member.LongTimeout);
        });

    public Task<ReconcileError?> DisableAsync() =>
        member.ChangeAsync(async () => await member.Auth.AuthDisableAsync(new(), member.LongTimeout));

    static AuthUserAddRequest AddRequest(Account account) =>
        new()
        {
            Name = account.User,
            Password = account.Password ?? "",
            Options = new() { NoPassword = account.Password is null },
        };

    static AuthUserRevokeRoleRequest RevokeRootRequest(string user) =>
        new() { Name = user, Role = SystemUser.RootRole };

    /// <summary>Awaits a call and ignores one expected error.</summary>
    /// <returns>
    /// <c>false</c> if the store returned <paramref name="error"/>, which means that there was nothing to change.
    /// </returns>
    static async Task<bool> IgnoringAsync<T>(string error, AsyncUnaryCall<T> call)
    {
        try
        {
            await call;
            return true;
        }
        catch (RpcException failure) when (failure.Status.Detail == error)
        {
            return false;
        }
    }
}
