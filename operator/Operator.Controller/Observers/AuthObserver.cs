using k8s.Models;
using Operator.Api;
using Operator.Controller.KubernetesApi;
using Operator.Controller.Members;
using Operator.Core.Auth;
using Operator.Core.Model;

namespace Operator.Controller.Observers;

/// <summary>
/// Reads the Secrets with passwords of a cluster with authentication, logs in with them, and says how things stand.
/// </summary>
sealed class AuthObserver(KubeApi api, MemberClient members, LoginTokens tokens)
{
    public string? TokenOf(StoreCluster cluster) => tokens.Of(cluster)?.Token;

    /// <summary>Null where authentication is not the operator's concern; and then no Secret is asked for.</summary>
    public async Task<AuthSecrets?> ReadSecretsAsync(ClusterView view, CancellationToken cancellation)
    {
        var cluster = view.Cluster;
        if (!cluster.Spec.WantsAuth && cluster.Status?.Auth is null)
            return null;
        var (root, password) = await ReadRootAsync(view, cancellation);
        var own = await ReadLoginAsync(view, SystemUser.Operator, cancellation);
        // It is made after the note in status.
        var agents = cluster.Status?.Auth is null ? null : await ReadLoginAsync(view, SystemUser.Agents, cancellation);
        return new AuthSecrets(root, password, own, agents ?? new LoginSecret(null, null, null));
    }

    async Task<LoginSecret> ReadLoginAsync(ClusterView view, SystemUser login, CancellationToken cancellation)
    {
        var response = await ReadAsync(view.Cluster, login.SecretOf(view.Name), cancellation);
        if (response.Error is { } error)
            return new(null, null, error.NotFound ? null : error.ToString());
        var secret = response.Value!;
        // Somebody may have made it beforehand, with a password that would become that of the operator's user.
        return view.Owns(secret) || RetainedData.IsOrphan(view, secret)
            ? new(secret.Metadata.Uid, OwnedSecret.Text(secret, SystemUser.Key), null) { Secret = secret }
            : new(
                null,
                null,
                "it exists and was not made for this StoreCluster; delete it, and the operator makes its own"
            );
    }

    /// <summary>Logs in at the first member that takes a login: as the operator, else as root. One member that refuses
    /// the operator's password is not told root's for it: somebody may have taken it over.</summary>
    /// <returns>Null when nobody lets it in.</returns>
    public async Task<string?> LogInAsync(
        StoreCluster cluster,
        AuthSecrets secrets,
        IReadOnlyList<MemberEndpoint> addresses,
        CancellationToken cancellation
    )
    {
        tokens.Forget(ObjectKey.Of(cluster));
        if (tokens.WereRefused(cluster, secrets))
            return null;
        (LoginUser, string, string?)[] logins =
        [
            (LoginUser.Operator, SystemUser.Operator.User, secrets.Operator.Password),
            (LoginUser.Root, UserClient.Root, secrets.RootPassword),
        ];
        foreach (var (user, name, password) in logins)
        {
            if (password is null)
                continue;
            var refusals = 0;
            foreach (var address in addresses)
            {
                var (token, refused) = await members
                    .Users(address, null, cancellation)
                    .AuthenticateAsync(name, password);
                if (token is not null)
                {
                    tokens.Keep(cluster, token, user, secrets.Operator.Uid);
                    return token;
                }

                if (refused)
                    refusals++;
            }

            if (refusals == 0 || 2 * refusals < addresses.Count)
                return null;
        }

        tokens.Refuse(cluster, secrets);
        return null;
    }

    /// <param name="view">With what members say of themselves.</param>
    /// <param name="asked">The likeliest to answer first.</param>
    public async Task<AuthObservation> ViewAsync(
        ClusterView view,
        AuthSecrets secrets,
        IReadOnlyList<(MemberName Name, MemberEndpoint Address)> asked,
        CancellationToken cancellation
    )
    {
        var cluster = view.Cluster;
        var auth = AuthObservation.Of(
            view,
            await QueryAllAsync(asked, null, users => users.IsEnabledAsync(), cancellation)
        );
        // Who says otherwise than most is told no password.
        var believed = asked.Where(member => auth.Agrees(member.Name)).ToList();
        var addresses = believed.Select(member => member.Address).ToList();
        var isOn = auth.Enabled == true;
        // Members that take a certificate's name for a user let the operator in by that, and refuse it nothing. Only a
        // login tells whether its password holds.
        if (isOn && tokens.Of(cluster) is null)
            await LogInAsync(cluster, secrets, addresses, cancellation);
        var login = isOn ? tokens.Of(cluster) : null;
        return auth with
        {
            LoggedInAs = login?.User ?? LoginUser.None,
            Refused = tokens.WereRefused(cluster, secrets),
            LoginSecretUid = secrets.Operator.Uid,
            LoginSecretUnread = secrets.Operator.Unread,
            IsLoginSecretNew = login is { Secret: var former } && former != secrets.Operator.Uid,
            Root = secrets.Root,
            RootHasPassword = isOn ? await TryRootAsync(cluster, secrets, addresses, cancellation) : null,
            ClientUserLacksRole =
                login is not null
                && addresses is [var first, ..]
                && MemberAuth.ClientUser(cluster) is { } client
                && (await members.Users(first, login.Token, cancellation).RolesAsync(client))?.Contains(
                    SystemUser.ReadWriteRole
                ) == false,
            Agents = await ViewAgentsAsync(cluster, secrets.Agents, isOn ? believed : [], cancellation),
        };
    }

    /// <summary>Each member is asked whether it knows the role: its own agent logs in there.</summary>
    async Task<AgentAccess> ViewAgentsAsync(
        StoreCluster cluster,
        LoginSecret secret,
        IReadOnlyList<(MemberName Name, MemberEndpoint Address)> asked,
        CancellationToken cancellation
    )
    {
        var access = new AgentAccess { SecretUid = secret.Uid, SecretUnread = secret.Unread };
        if (
            cluster.Spec.Backup is null
            || secret.Password is not { } password
            || TokenOf(cluster) is not { } token
            || access.Wanted == cluster.Status?.Auth?.AgentLogin
        )
            return access;
        var knows = await QueryAllAsync(asked, token, users => users.KnowsBackupRoleAsync(), cancellation);
        if (knows.Count == 0)
            return access;
        if (knows.ContainsValue(false))
            return access with { WithoutRole = [.. knows.Keys.Where(member => !knows[member]).Order()] };
        var given = await TryAgentsAsync([.. asked.Select(member => member.Address)], password, cancellation);
        return access with { Given = given };
    }

    /// <summary>Omits the members that do not respond.</summary>
    async Task<Dictionary<MemberName, bool>> QueryAllAsync(
        IReadOnlyList<(MemberName Name, MemberEndpoint Address)> asked,
        string? token,
        Func<UserClient, Task<bool?>> query,
        CancellationToken cancellation
    )
    {
        var responses = await Task.WhenAll(
            asked.Select(async one => (one.Name, Value: await query(members.Users(one.Address, token, cancellation))))
        );
        return responses.Where(one => one.Value is not null).ToDictionary(one => one.Name, one => one.Value == true);
    }

    async Task<bool?> TryAgentsAsync(
        IReadOnlyList<MemberEndpoint> addresses,
        string password,
        CancellationToken cancellation
    )
    {
        var user = SystemUser.Agents.User;
        foreach (var address in addresses)
        {
            var (token, refused) = await members.Users(address, null, cancellation).AuthenticateAsync(user, password);
            if (token is not null)
                return await members.Users(address, token, cancellation).RolesAsync(user) is { } roles
                    ? roles.Contains(SystemUser.BackupRole) && !roles.Contains(SystemUser.RootRole)
                    : null;
            if (refused)
                return false;
        }

        return null;
    }

    /// <summary>A password is hashed for a tenth of a second on the member that is asked, so it is only tried while
    /// status does not say that it was.</summary>
    async Task<bool?> TryRootAsync(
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
            var (token, refused) = await members
                .Users(address, null, cancellation)
                .AuthenticateAsync(UserClient.Root, password);
            if (token is not null || refused)
                return !refused;
        }

        return null;
    }

    async Task<(RootSecret?, string?)> ReadRootAsync(ClusterView view, CancellationToken cancellation)
    {
        var cluster = view.Cluster;
        if (cluster.Spec.Auth?.RootSecret is not { } wanted)
            return (null, null);
        var response = await ReadAsync(cluster, wanted.Name, cancellation);
        return response.Error is { NotFound: false } error
            ? (RootSecret.Unreadable(wanted, cluster.Metadata.NamespaceProperty, error.ToString()), null)
            : RootSecret.Read(wanted, cluster.Metadata.NamespaceProperty, response.Value);
    }

    Task<ApiResult<V1Secret>> ReadAsync(StoreCluster cluster, string name, CancellationToken cancellation) =>
        api.GetAsync<V1Secret>(new ObjectKey(cluster.Metadata.NamespaceProperty, name), cancellation);
}
