using Grpc.Core;
using Operator.Controller.Errors;
using Operator.Core.Auth;
using Store.Protocol.Etcdserverpb;

namespace Operator.Controller.Members;

/// <summary>A user that the operator manages.</summary>
/// <param name="Password">Null for a user that authenticates only by certificate.</param>
sealed record Account(string User, string? Password, string Role)
{
    /// <summary>Keeps the password out of logs.</summary>
    public override string ToString() => User;
}

/// <summary>Manages users and authentication through one member. Every change is idempotent.</summary>
sealed class UserClient(MemberSession member)
{
    public const string Root = "root";

    /// <summary>Constants of etcd's protocol (rpctypes). They all share the status code FailedPrecondition.</summary>
    const string Exists = "etcdserver: user name already exists",
        Unknown = "etcdserver: user name not found",
        NotGranted = "etcdserver: role is not granted to the user";

    /// <summary>Whether authentication is enabled, confirmed by a quorum; null if the member cannot tell.</summary>
    public Task<bool?> IsEnabledAsync() =>
        member.TryAsync<bool?>(async () => (await member.Auth.AuthStatusAsync(new(), member.Fast)).Enabled, _ => null);

    /// <returns>A token, or whether the password is wrong. Neither if the member cannot tell: it is a learner, it has
    /// no quorum, or authentication is disabled.</returns>
    public Task<(string? Token, bool Denied)> AuthenticateAsync(string user, string password)
    {
        var request = new AuthenticateRequest { Name = user, Password = password };
        return member.TryAsync<(string?, bool)>(
            async () => ((await member.Auth.AuthenticateAsync(request, member.Slow)).Token, false),
            error => (null, error.Code == StatusCode.InvalidArgument)
        );
    }

    /// <summary>Whether the member supports <see cref="SystemUser.BackupRole"/>; null if it does not respond.</summary>
    public Task<bool?> KnowsBackupRoleAsync() =>
        member.TryAsync<bool?>(
            async () => (await member.Backup.RoleAsync(new(), member.Fast)).Name == SystemUser.BackupRole,
            error => error.Code == StatusCode.Unimplemented ? false : null
        );

    /// <summary>Empty for a user that does not exist; null if the member does not respond.</summary>
    public Task<IReadOnlyList<string>?> RolesAsync(string user) =>
        member.TryAsync<IReadOnlyList<string>?>(
            async () => (await member.Auth.UserGetAsync(new() { Name = user }, member.Slow)).Roles,
            error => error.Detail == Unknown ? [] : null
        );

    /// <summary>Ensures that the user exists with its password and role, and has the role root only if it
    /// should.</summary>
    public Task<ReconcileError?> EnsureAsync(Account account) =>
        member.ChangeAsync(async () =>
        {
            var (client, options) = (member.Auth, member.Slow);
            var (user, password, role) = account;
            if (!await IgnoringAsync(Exists, client.UserAddAsync(Adding(account), options)) && password is not null)
                await client.UserChangePasswordAsync(new() { Name = user, Password = password }, options);
            await client.UserGrantRoleAsync(new() { User = user, Role = role }, options);
            if (role != SystemUser.RootRole)
                await IgnoringAsync(NotGranted, client.UserRevokeRoleAsync(RevokingRoot(user), options));
        });

    public Task<ReconcileError?> SetPasswordAsync(string user, string password) =>
        member.ChangeAsync(async () =>
            await member.Auth.UserChangePasswordAsync(new() { Name = user, Password = password }, member.Slow)
        );

    public Task<ReconcileError?> DeleteAsync(string user) =>
        member.ChangeAsync(() =>
            IgnoringAsync(Unknown, member.Auth.UserDeleteAsync(new() { Name = user }, member.Slow))
        );

    /// <summary>Enables authentication with these accounts recreated, and no other user in the role root.</summary>
    /// <remarks>Until the last call, any client can change users too. Each change advances the auth revision by one,
    /// so the store is told to enable authentication only at the revision that these changes alone lead to.</remarks>
    public Task<ReconcileError?> EnableAsync(IReadOnlyList<Account> accounts) =>
        member.ChangeAsync(async () =>
        {
            var client = member.Auth;
            var status = await client.AuthStatusAsync(new(), member.Slow);
            if (status.Enabled)
                return;
            var revision = status.AuthRevision;
            foreach (var user in (await client.UserListAsync(new(), member.Slow)).Users)
            {
                var changed = accounts.Any(account => account.User == user)
                    ? await IgnoringAsync(Unknown, client.UserDeleteAsync(new() { Name = user }, member.Slow))
                    : await IgnoringAsync(NotGranted, client.UserRevokeRoleAsync(RevokingRoot(user), member.Slow));
                revision += changed ? 1u : 0u;
            }
            foreach (var account in accounts)
            {
                await client.UserAddAsync(Adding(account), member.Slow);
                await client.UserGrantRoleAsync(new() { User = account.User, Role = account.Role }, member.Slow);
                revision += 2;
            }
            await client.AuthEnableAsync(new() { IfAuthRevision = revision }, member.Slow);
        });

    public Task<ReconcileError?> DisableAsync() =>
        member.ChangeAsync(async () => await member.Auth.AuthDisableAsync(new(), member.Slow));

    static AuthUserAddRequest Adding(Account account) =>
        new()
        {
            Name = account.User,
            Password = account.Password ?? "",
            Options = new() { NoPassword = account.Password is null },
        };

    static AuthUserRevokeRoleRequest RevokingRoot(string user) => new() { Name = user, Role = SystemUser.RootRole };

    /// <returns>False if the store returned this error, which means that there was nothing to change.</returns>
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
