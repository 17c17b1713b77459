using k8s.Models;
using Operator.Api;
using Operator.Controller.KubernetesApi;
using Operator.Controller.Members;
using Operator.Core.Auth;
using Operator.Core.Model;
using Operator.Core.Replication;

namespace Operator.Controller.Observers;

/// <summary>
/// Reads a cluster's password Secrets, authenticates with them, and reports the state of authentication.
/// </summary>
sealed class AuthObserver(KubeApi api, MemberPool members, LoginTokens tokens)
{
    public string? TokenOf(StoreCluster cluster) => tokens.Find(cluster)?.Token;

    /// <summary>
    /// Returns the agents' password for a cluster with sites, or <c>null</c> if it has no usable key.
    /// </summary>
    public async Task<string?> ReadSharedPasswordAsync(StoreCluster cluster, CancellationToken cancellation) =>
        cluster.Spec.Replication is { Sites: not null, CredentialsSecret.Name: var name }
            ? ReplicationKey.AgentPassword((await ReadAsync(cluster, name, cancellation)).Value)
            : null;

    /// <summary>
    /// Reads the password Secrets. If the operator does not manage authentication for this cluster, no Secret is read
    /// and the result is <c>null</c>.
    /// </summary>
    public async Task<AuthSecrets?> ReadSecretsAsync(ClusterView view, CancellationToken cancellation)
    {
        var cluster = view.Cluster;
        if (!cluster.Spec.IsAuthRequested && cluster.Status?.Auth is null)
            return null;
        var (root, password) = await ReadRootAsync(view, cancellation);
        var own = await ReadLoginAsync(view, SystemUser.Operator, cancellation);
        // The agents' Secret is created only after status.journal.auth has been written.
        var agents = cluster.Status?.Auth is null ? null : await ReadLoginAsync(view, SystemUser.Agents, cancellation);
        return new AuthSecrets(root, password, own, agents ?? new LoginSecret(null, null, null));
    }

    async Task<LoginSecret> ReadLoginAsync(ClusterView view, SystemUser login, CancellationToken cancellation)
    {
        var response = await ReadAsync(view.Cluster, login.SecretOf(view.Name), cancellation);
        if (response.Error is { } error)
            return new(null, null, error.NotFound ? null : error.ToString());
        var secret = response.Value!;
        // An attacker could create the Secret in advance to choose the password of the operator's user.
        return view.Manages(secret) || RetainedData.IsOrphan(view, secret)
            ? new(secret.Metadata.Uid, OwnedSecret.Text(secret, SystemUser.Key), null) { Secret = secret }
            : new(
                null,
                null,
                "it exists but does not belong to this StoreCluster; delete it so that the operator can create its own"
            );
    }

    /// <summary>
    /// Authenticates with the first member that accepts the credentials. The operator's own user is tried first, and
    /// then root, with its password and with the setup password. If only a minority of members reject the operator's
    /// user, no further password is sent, because those members may be compromised.
    /// </summary>
    /// <returns>The token, or <c>null</c> if no member accepts the credentials.</returns>
    public async Task<string?> LogInAsync(
        StoreCluster cluster,
        AuthSecrets secrets,
        IReadOnlyList<MemberEndpoint> addresses,
        CancellationToken cancellation
    )
    {
        tokens.Forget(ObjectKey.Of(cluster));
        if (tokens.WereRejected(cluster, secrets))
            return null;
        (LoginUser, string, string?)[] logins =
        [
            (LoginUser.Operator, SystemUser.Operator.User, secrets.Operator.Password),
            (LoginUser.Root, UserClient.Root, secrets.RootPassword),
            (LoginUser.Root, UserClient.Root, OwnedSecret.Text(secrets.Operator.Secret, SystemUser.SetupKey)),
        ];
        foreach (var (user, name, password) in logins)
        {
            if (password is null)
                continue;
            var rejections = 0;
            foreach (var address in addresses)
            {
                var (token, rejected) = await members
                    .Users(address, null, cancellation)
                    .AuthenticateAsync(name, password);
                if (token is not null)
                {
                    tokens.Store(cluster, token, user, secrets.Operator.Uid);
                    return token;
                }

                if (rejected)
                    rejections++;
            }

            if (rejections == 0 || 2 * rejections < addresses.Count)
                return null;
        }

        tokens.RecordRejection(cluster, secrets);
        return null;
    }

    /// <summary>Observes the state of authentication on the members.</summary>
    /// <param name="view">The cluster view, including the members' status reports.</param>
    /// <param name="targets">The members to query, with the most likely to respond first.</param>
    public async Task<AuthObservation> ObserveAsync(
        ClusterView view,
        AuthSecrets secrets,
        IReadOnlyList<(MemberName Name, MemberEndpoint Address)> targets,
        CancellationToken cancellation
    )
    {
        var cluster = view.Cluster;
        var auth = AuthObservation.FromReports(
            view,
            await QueryAllAsync(targets, null, users => users.IsEnabledAsync(), cancellation)
        );
        // Passwords are never sent to a member that disagrees with the majority.
        var trusted = targets.Where(member => auth.Agrees(member.Name)).ToList();
        var addresses = trusted.Select(member => member.Address).ToList();
        var isOn = auth.Enabled == true;
        // Members that use certificate authentication accept the operator without a token. An explicit login is
        // therefore needed to verify that the operator's password is valid.
        if (isOn && tokens.Find(cluster) is null)
            await LogInAsync(cluster, secrets, addresses, cancellation);
        var login = isOn ? tokens.Find(cluster) : null;
        return auth with
        {
            AuthenticatedAs = login?.User ?? LoginUser.None,
            Rejected = tokens.WereRejected(cluster, secrets),
            LoginSecretUid = secrets.Operator.Uid,
            LoginSecretError = secrets.Operator.ReadError,
            IsLoginSecretNew = login is { Secret: var former } && former != secrets.Operator.Uid,
            Root = secrets.Root,
            RootHasPassword = isOn ? await VerifyRootPasswordAsync(cluster, secrets, addresses, cancellation) : null,
            ClientUserLacksRole =
                login is not null
                && addresses is [var first, ..]
                && MemberAuth.ClientUser(cluster) is { } client
                && (await members.Users(first, login.Token, cancellation).RolesAsync(client))?.Contains(
                    SystemUser.ReadWriteRole
                ) == false,
            Agents = await ObserveAgentAccessAsync(
                cluster,
                secrets.Agents,
                isOn && cluster.IsPrimary ? trusted : [],
                cancellation
            ),
        };
    }

    /// <summary>
    /// Observes the backup agents' access. Every member is checked for support of the backup role, because each agent
    /// authenticates with its local member.
    /// </summary>
    async Task<AgentAccess> ObserveAgentAccessAsync(
        StoreCluster cluster,
        LoginSecret secret,
        IReadOnlyList<(MemberName Name, MemberEndpoint Address)> targets,
        CancellationToken cancellation
    )
    {
        var access = new AgentAccess
        {
            SecretUid = secret.Uid,
            SecretError = secret.ReadError,
            DiffersFromSites =
                await ReadSharedPasswordAsync(cluster, cancellation) is { } shared && shared != secret.Password,
        };
        if (
            !SystemUser.NeedsAgents(cluster.Spec)
            || secret.Password is not { } password
            || TokenOf(cluster) is not { } token
            || access.Desired == cluster.Status?.Auth?.AgentLogin
        )
            return access;
        var supportsRole = await QueryAllAsync(targets, token, users => users.SupportsBackupRoleAsync(), cancellation);
        if (supportsRole.Count == 0)
            return access;
        if (supportsRole.ContainsValue(false))
            return access with { WithoutRole = [.. supportsRole.Keys.Where(member => !supportsRole[member]).Order()] };
        var given = await VerifyAgentCredentialsAsync(
            [.. targets.Select(member => member.Address)],
            password,
            cancellation
        );
        return access with { IsGranted = given };
    }

    /// <summary>Runs a query on all members. Members that do not respond are omitted from the result.</summary>
    async Task<Dictionary<MemberName, bool>> QueryAllAsync(
        IReadOnlyList<(MemberName Name, MemberEndpoint Address)> targets,
        string? token,
        Func<UserClient, Task<bool?>> query,
        CancellationToken cancellation
    )
    {
        var responses = await Task.WhenAll(
            targets.Select(async one => (one.Name, Value: await query(members.Users(one.Address, token, cancellation))))
        );
        return responses.Where(one => one.Value is not null).ToDictionary(one => one.Name, one => one.Value == true);
    }

    async Task<bool?> VerifyAgentCredentialsAsync(
        IReadOnlyList<MemberEndpoint> addresses,
        string password,
        CancellationToken cancellation
    )
    {
        var user = SystemUser.Agents.User;
        foreach (var address in addresses)
        {
            var (token, rejected) = await members.Users(address, null, cancellation).AuthenticateAsync(user, password);
            if (token is not null)
                return await members.Users(address, token, cancellation).RolesAsync(user) is { } roles
                    ? roles.Contains(SystemUser.BackupRole) && !roles.Contains(SystemUser.RootRole)
                    : null;
            if (rejected)
                return false;
        }

        return null;
    }

    /// <summary>
    /// Returns whether the root password in the Secret is valid. A member needs about 100 ms to hash a password, so the
    /// check is skipped if the status already records this version of the Secret.
    /// </summary>
    async Task<bool?> VerifyRootPasswordAsync(
        StoreCluster cluster,
        AuthSecrets secrets,
        IReadOnlyList<MemberEndpoint> addresses,
        CancellationToken cancellation
    )
    {
        if (
            secrets.RootPassword is not { } password
            || cluster.Status?.Auth is not { } status
            || status.RootSecretVersion == secrets.Root?.Version
        )
            return null;
        foreach (var address in addresses)
        {
            var (token, rejected) = await members
                .Users(address, null, cancellation)
                .AuthenticateAsync(UserClient.Root, password);
            if (token is not null || rejected)
                return !rejected;
        }

        return null;
    }

    async Task<(RootSecret?, string?)> ReadRootAsync(ClusterView view, CancellationToken cancellation)
    {
        var cluster = view.Cluster;
        if (cluster.Spec.Auth?.RootSecret is not { } reference)
            return (null, null);
        var response = await ReadAsync(cluster, reference.Name, cancellation);
        return response.Error is { NotFound: false } error
            ? (RootSecret.Unreadable(reference, cluster.Metadata.NamespaceProperty, error.ToString()), null)
            : RootSecret.Read(reference, cluster.Metadata.NamespaceProperty, response.Value);
    }

    Task<ApiResult<V1Secret>> ReadAsync(StoreCluster cluster, string name, CancellationToken cancellation) =>
        api.GetAsync<V1Secret>(new ObjectKey(cluster.Metadata.NamespaceProperty, name), cancellation);
}
