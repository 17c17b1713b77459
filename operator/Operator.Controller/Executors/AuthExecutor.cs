using System.Security.Cryptography;
using k8s.Models;
using Operator.Core;

namespace Operator.Controller;

/// <summary>Carries out a step about authentication, with the passwords as the Secrets hold them now: should they
/// differ from those that the step was decided from, the next pass finds out and sets things right.</summary>
sealed class AuthExecutor(
    KubeApi api,
    MemberClient members,
    UserClient users,
    AuthObserver observer,
    LoginTokens tokens
)
{
    /// <returns>Null, or what went wrong.</returns>
    public async Task<string?> ExecuteAsync(ClusterView view, Step.Authentication step, CancellationToken cancellation)
    {
        if (await HasChangedAsync(view, cancellation))
            return null;
        if (step is Step.CreateLogin create)
            return await CreateLoginAsync(view, create.Login, cancellation);
        var (address, token) = (AddressOf(view), observer.TokenOf(view.Cluster));
        if (address is null)
            return "no member answers";
        if (step is Step.DeleteLogin delete)
            return await DeleteLoginAsync(view, address, token, delete, cancellation);
        if (step is Step.DisableAuth)
            return await users.DisableAsync(address, token, cancellation);
        if (step is Step.RenewLogin)
            return await RenewAsync(view, address, token, cancellation);
        if (
            await observer.ReadSecretsAsync(view, cancellation)
            is not { RootPassword: { } root, Operator.Password: { } login } secrets
        )
            return "a Secret with a password is gone";
        return step switch
        {
            Step.EnableAuth => await users.EnableAsync(
                address,
                [new(UserClient.Root, root, SystemUser.RootRole), OperatorAccount(login), .. Client(view)],
                cancellation
            ),
            Step.GiveClientRole => await users.KeepAsync(address, token, Client(view).Single(), cancellation),
            Step.GiveAgentsRole => await GiveAgentsAsync(address, token, secrets.Agents, cancellation),
            Step.RestoreLogin => await RestoreAsync(view, address, token, login, cancellation),
            Step.SetRootPassword => await users.SetPasswordAsync(address, token, UserClient.Root, root, cancellation),
            _ => throw new InvalidOperationException($"{step.GetType().Name} is no step about authentication"),
        };
    }

    static Account OperatorAccount(string password) => new(SystemUser.Operator.User, password, SystemUser.RootRole);

    static IEnumerable<Account> Client(ClusterView view) =>
        MemberAuth.ClientUser(view.Cluster) is { } user ? [new(user, Password: null, SystemUser.ReadWriteRole)] : [];

    /// <summary>Two leaders at once, for the moment until one of them learns that it leads no more:
    ///   1. authentication is wanted no more; the one that knows turns it off, and takes its note out of status last;
    ///   2. the other, whose cache is older, sees it off and would turn it on again, with no note left that it has to
    ///      be turned off.</summary>
    async Task<bool> HasChangedAsync(ClusterView view, CancellationToken cancellation)
    {
        var now = await api.GetAsync<StoreCluster>(ObjectCache<StoreCluster>.KeyOf(view.Cluster), cancellation);
        return now.Value is not { } cluster
            || cluster.Metadata.Uid != view.Cluster.Metadata.Uid
            || cluster.Metadata.Generation != view.Cluster.Metadata.Generation
            || cluster.Status?.Auth is null;
    }

    async Task<string?> CreateLoginAsync(ClusterView view, SystemUser login, CancellationToken cancellation)
    {
        var answer = await api.CreateAsync(
            login.Build(view.Cluster, RandomNumberGenerator.GetHexString(32, lowercase: true)),
            cancellation
        );
        // Where the former one was lost, the user still has its password, and the session that came from it is needed.
        return answer.Error is null or { Conflict: true } ? null : answer.Error.ToString();
    }

    /// <summary>As itself: the session ends with the password that it came from.</summary>
    async Task<string?> RenewAsync(
        ClusterView view,
        MemberEndpoint address,
        string? token,
        CancellationToken cancellation
    )
    {
        if ((await observer.ReadSecretsAsync(view, cancellation))?.Operator.Password is not { } password)
            return $"Secret {SystemUser.Operator.SecretOf(view.Name)} is gone";
        if (await users.SetPasswordAsync(address, token, SystemUser.Operator.User, password, cancellation) is { } error)
            return error;
        tokens.Forget(ObjectCache<StoreCluster>.KeyOf(view.Cluster));
        return null;
    }

    async Task<string?> GiveAgentsAsync(
        MemberEndpoint address,
        string? token,
        LoginSecret secret,
        CancellationToken cancellation
    ) =>
        secret.Password is { } password
            ? await users.KeepAsync(
                address,
                token,
                new(SystemUser.Agents.User, password, SystemUser.BackupRole),
                cancellation
            )
            : "the Secret with the agents' password is gone";

    async Task<string?> RestoreAsync(
        ClusterView view,
        MemberEndpoint address,
        string? token,
        string password,
        CancellationToken cancellation
    )
    {
        if (await users.KeepAsync(address, token, OperatorAccount(password), cancellation) is { } error)
            return error;
        tokens.Forget(ObjectCache<StoreCluster>.KeyOf(view.Cluster));
        return null;
    }

    async Task<string?> DeleteLoginAsync(
        ClusterView view,
        MemberEndpoint address,
        string? token,
        Step.DeleteLogin step,
        CancellationToken cancellation
    )
    {
        if (await users.DeleteAsync(address, token, step.Login.User, cancellation) is { } error)
            return error;
        tokens.Forget(ObjectCache<StoreCluster>.KeyOf(view.Cluster));
        var refused = await api.DeleteAsync<V1Secret>(
            new ObjectKey(view.Namespace, step.Login.SecretOf(view.Name)),
            step.SecretUid,
            cancellation
        );
        return ObjectWriter.Words(refused);
    }

    /// <summary>Of a voter that knows a leader. It is told passwords, so it has to say of authentication what most
    /// say.</summary>
    MemberEndpoint? AddressOf(ClusterView view) =>
        view
            .Reports.Where(report =>
                report.Value is { Leader: not 0, Learner: false } && view.Auth?.Agrees(report.Key) == true
            )
            .OrderByDescending(report => report.Value.Leader == report.Value.MemberId)
            .ThenBy(report => report.Key.Number)
            .Select(report => members.EndpointOf(view, report.Key))
            .FirstOrDefault(address => address is not null);
}
