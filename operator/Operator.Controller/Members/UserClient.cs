using Grpc.Core;
using Operator.Core;
using Store.Protocol.Backup;
using Store.Protocol.Etcdserverpb;

namespace Operator.Controller;

/// <summary>A user that the operator manages.</summary>
/// <param name="Password">Null for a user that authenticates only by certificate.</param>
sealed record Account(string User, string? Password, string Role)
{
    /// <summary>Keeps the password out of logs.</summary>
    public override string ToString() => User;
}

/// <summary>The members' users, passwords and whether they count. Each change can be made twice.</summary>
sealed class UserClient(MemberClient members)
{
    public const string Root = "root";

    /// <summary>Constants of etcd's protocol (rpctypes). They all share the status code FailedPrecondition.</summary>
    const string Exists = "etcdserver: user name already exists",
        Unknown = "etcdserver: user name not found",
        NotGranted = "etcdserver: role is not granted to the user";

    /// <summary>Whether authentication is on, as a quorum says; null when this member cannot say.</summary>
    public async Task<bool?> IsEnabledAsync(MemberEndpoint address, CancellationToken cancellation)
    {
        var (client, options) = members.AskUsers(address, cancellation);
        try
        {
            return (await client.AuthStatusAsync(new AuthStatusRequest(), options)).Enabled;
        }
        catch (Exception) when (!cancellation.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <returns>A token, or whether the member says that the password is wrong; neither when it cannot say (a learner,
    /// no quorum, authentication is off).</returns>
    public async Task<(string? Token, bool Refused)> LogInAsync(
        MemberEndpoint address,
        string user,
        string password,
        CancellationToken cancellation
    )
    {
        var (client, options) = members.Users(address, null, cancellation);
        try
        {
            return (
                (
                    await client.AuthenticateAsync(
                        new AuthenticateRequest { Name = user, Password = password },
                        options
                    )
                ).Token,
                false
            );
        }
        catch (Exception failure) when (!cancellation.IsCancellationRequested)
        {
            return (null, failure is RpcException { StatusCode: StatusCode.InvalidArgument });
        }
    }

    /// <summary>
    /// Whether the member lets users with <see cref="SystemUser.BackupRole"/> take copies; null when it does not say.
    /// </summary>
    public async Task<bool?> KnowsBackupRoleAsync(MemberEndpoint address, string token, CancellationToken cancellation)
    {
        var (client, options) = members.Backups(address, token, cancellation);
        try
        {
            return (await client.RoleAsync(new RoleRequest(), options)).Name == SystemUser.BackupRole;
        }
        catch (Exception failure) when (!cancellation.IsCancellationRequested)
        {
            return failure is RpcException { StatusCode: StatusCode.Unimplemented } ? false : null;
        }
    }

    /// <summary>Empty for a user that does not exist; null if the member does not respond.</summary>
    public async Task<IReadOnlyList<string>?> RolesAsync(
        MemberEndpoint address,
        string token,
        string user,
        CancellationToken cancellation
    )
    {
        var (client, options) = members.Users(address, token, cancellation);
        try
        {
            return (await client.UserGetAsync(new AuthUserGetRequest { Name = user }, options)).Roles;
        }
        catch (Exception failure) when (!cancellation.IsCancellationRequested)
        {
            return failure is RpcException { Status.Detail: Unknown } ? [] : null;
        }
    }

    /// <summary>Ensures that the user exists with its password and role, and has the role root only if it
    /// should.</summary>
    /// <returns>Null, or the store's error.</returns>
    public Task<string?> KeepAsync(
        MemberEndpoint address,
        string? token,
        Account account,
        CancellationToken cancellation
    ) =>
        MemberClient.ChangeAsync(
            async () =>
            {
                var (client, options) = members.Users(address, token, cancellation);
                var (user, password, role) = account;
                if (!await IgnoringAsync(Exists, client.UserAddAsync(Adding(account), options)) && password is not null)
                    await client.UserChangePasswordAsync(new() { Name = user, Password = password }, options);
                await client.UserGrantRoleAsync(new() { User = user, Role = role }, options);
                if (role != SystemUser.RootRole)
                    await IgnoringAsync(NotGranted, client.UserRevokeRoleAsync(RevokingRoot(user), options));
            },
            cancellation
        );

    /// <inheritdoc cref="KeepAsync"/>
    public Task<string?> SetPasswordAsync(
        MemberEndpoint address,
        string? token,
        string user,
        string password,
        CancellationToken cancellation
    ) =>
        MemberClient.ChangeAsync(
            async () =>
            {
                var (client, options) = members.Users(address, token, cancellation);
                await client.UserChangePasswordAsync(
                    new AuthUserChangePasswordRequest { Name = user, Password = password },
                    options
                );
            },
            cancellation
        );

    /// <inheritdoc cref="KeepAsync"/>
    public Task<string?> DeleteAsync(
        MemberEndpoint address,
        string? token,
        string user,
        CancellationToken cancellation
    ) =>
        MemberClient.ChangeAsync(
            async () =>
            {
                var (client, options) = members.Users(address, token, cancellation);
                await IgnoringAsync(Unknown, client.UserDeleteAsync(new() { Name = user }, options));
            },
            cancellation
        );

    /// <summary>Enables authentication with these accounts recreated, and no other user in the role root.</summary>
    /// <remarks>Until the last call, any client can change users too. Each change advances the auth revision by one,
    /// so the store is told to enable authentication only at the revision that these changes alone lead to.</remarks>
    /// <inheritdoc cref="KeepAsync"/>
    public Task<string?> EnableAsync(
        MemberEndpoint address,
        IReadOnlyList<Account> accounts,
        CancellationToken cancellation
    ) =>
        MemberClient.ChangeAsync(
            async () =>
            {
                var (client, options) = members.Users(address, null, cancellation);
                var status = await client.AuthStatusAsync(new(), options);
                if (status.Enabled)
                    return;
                var revision = status.AuthRevision;
                foreach (var user in (await client.UserListAsync(new(), options)).Users)
                {
                    // A new deadline for each user: there may be thousands.
                    (_, options) = members.Users(address, null, cancellation);
                    var changed = accounts.Any(account => account.User == user)
                        ? await IgnoringAsync(Unknown, client.UserDeleteAsync(new() { Name = user }, options))
                        : await IgnoringAsync(NotGranted, client.UserRevokeRoleAsync(RevokingRoot(user), options));
                    revision += changed ? 1u : 0u;
                }
                foreach (var account in accounts)
                {
                    await client.UserAddAsync(Adding(account), options);
                    await client.UserGrantRoleAsync(new() { User = account.User, Role = account.Role }, options);
                    revision += 2;
                }
                await client.AuthEnableAsync(new() { IfAuthRevision = revision }, options);
            },
            cancellation
        );

    /// <inheritdoc cref="KeepAsync"/>
    public Task<string?> DisableAsync(MemberEndpoint address, string? token, CancellationToken cancellation) =>
        MemberClient.ChangeAsync(
            async () =>
            {
                var (client, options) = members.Users(address, token, cancellation);
                await client.AuthDisableAsync(new AuthDisableRequest(), options);
            },
            cancellation
        );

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
