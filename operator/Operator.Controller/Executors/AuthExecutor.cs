using System.Security.Cryptography;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Errors;
using Operator.Controller.KubernetesApi;
using Operator.Controller.Members;
using Operator.Controller.Observers;
using Operator.Core.Auth;
using Operator.Core.Model;

namespace Operator.Controller.Executors;

/// <summary>
/// Executes authentication steps with the current passwords in the Secrets. If a password changed after the step was
/// planned, the next reconcile corrects the result.
/// </summary>
sealed class AuthExecutor(MemberPool members, AuthObserver observer, LoginTokens tokens)
{
    public async Task<ReconcileError?> ExecuteAsync(
        ObjectWriter writer,
        AuthChange step,
        CancellationToken cancellation
    )
    {
        if (await IsStaleAsync(writer))
            return null;
        return step switch
        {
            DeleteAgentSecret outdated => await writer.DeleteAsync<V1Secret>(
                SystemUser.Agents.SecretOf(writer.View.Name),
                outdated.SecretUid
            ),
            CreateLogin create => await CreateLoginAsync(writer, create, cancellation),
            UserChange change => await ChangeUsersAsync(writer, change, cancellation),
        };
    }

    async Task<ReconcileError?> CreateLoginAsync(
        ObjectWriter writer,
        CreateLogin create,
        CancellationToken cancellation
    )
    {
        var view = writer.View;
        var shared =
            create.Login == SystemUser.Agents
                ? await observer.ReadSharedPasswordAsync(view.Cluster, cancellation)
                : null;
        var secret = create.Login.Build(view.Cluster, shared ?? NewPassword(), setupPassword: NewPassword());
        // Keep the cached token. If the previous Secret was lost, the operator needs that token to set the new
        // password.
        return await writer.CreateAsync(secret) is { Conflict: false } error ? error : null;
    }

    async Task<ReconcileError?> ChangeUsersAsync(ObjectWriter writer, UserChange step, CancellationToken cancellation)
    {
        var view = writer.View;
        if (members.TrustedVoterOf(view) is not { } address)
            return new NoMemberAvailableError();
        var users = members.Users(address, step is EnableAuth ? null : observer.TokenOf(view.Cluster), cancellation);
        return step switch
        {
            DeleteLogin delete => ForgetToken(view, await users.DeleteAsync(delete.Login.User))
                ?? await writer.DeleteAsync<V1Secret>(delete.Login.SecretOf(view.Name), delete.SecretUid),
            DisableAuth => await users.DisableAsync(),
            CredentialChange change => await SetCredentialsAsync(
                view,
                change,
                users,
                await observer.ReadSecretsAsync(view, cancellation)
            ),
        };
    }

    static string NewPassword() => RandomNumberGenerator.GetHexString(32, lowercase: true);

    async Task<ReconcileError?> SetCredentialsAsync(
        ClusterView view,
        CredentialChange step,
        UserClient users,
        AuthSecrets? secrets
    )
    {
        if (secrets?.Operator.Password is not { } password)
            return new PasswordMissingError(SystemUser.Operator.User);
        var own = new Account(SystemUser.Operator.User, password, SystemUser.RootRole);
        Account[] client = MemberAuth.ClientUser(view.Cluster) is { } user
            ? [new(user, Password: null, SystemUser.ReadWriteRole)]
            : [];
        return (step, secrets.RootPassword) switch
        {
            (RenewLogin, _) => ForgetToken(view, await users.SetPasswordAsync(own.User, password)),
            (_, null) => new PasswordMissingError(UserClient.Root),
            (EnableAuth, { } root) => await users.EnableAsync([
                new(UserClient.Root, root, SystemUser.RootRole),
                own,
                .. client,
            ]),
            (GrantClientRole, _) => await users.EnsureAsync(client.Single()),
            (GrantAgentRole, _) => secrets.Agents.Password is { } agents
                ? await users.EnsureAsync(new(SystemUser.Agents.User, agents, SystemUser.BackupRole))
                : new PasswordMissingError(SystemUser.Agents.User),
            (RestoreLogin, _) => ForgetToken(view, await users.EnsureAsync(own)),
            (SetRootPassword, { } root) => await users.SetPasswordAsync(UserClient.Root, root),
        };
    }

    /// <summary>
    /// Discards the cached token after the token's user has been changed, because the change invalidates the token.
    /// </summary>
    ReconcileError? ForgetToken(ClusterView view, ReconcileError? error)
    {
        if (error is null)
            tokens.Forget(ObjectKey.Of(view.Cluster));
        return error;
    }

    /// <summary>
    /// Returns whether the observed StoreCluster is outdated. This guards against an operator that has lost leadership
    /// without noticing:
    /// 1. spec.auth is removed. The new leader disables authentication, and then removes status.journal.auth.
    /// 2. The old leader would enable authentication again from its stale cache, and nothing would ever disable it.
    /// </summary>
    static async Task<bool> IsStaleAsync(ObjectWriter writer) =>
        (await writer.GetAsync<StoreCluster>(writer.View.Name)).Value is not { Status.Auth: not null } live
        || live.Uid() != writer.View.Cluster.Uid()
        || live.Generation() != writer.View.Cluster.Generation();
}
