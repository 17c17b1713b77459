using k8s.Models;
using Operator.Core;

namespace Operator.Controller;

/// <summary>
/// Reads the Secrets with passwords of a cluster with authentication, logs in with them, and says how things stand.
/// </summary>
sealed class AuthObserver(KubeApi api, UserClient users, LoginTokens tokens)
{
    public string? TokenOf(StoreCluster cluster) => tokens.Of(cluster)?.Token;

    /// <summary>Null where authentication is not the operator's concern; and then no Secret is asked for.</summary>
    public async Task<AuthSecrets?> ReadSecretsAsync(ClusterView view, CancellationToken cancellation)
    {
        var cluster = view.Cluster;
        if (!cluster.Spec.WantsAuth && cluster.Status?.Auth is null)
            return null;
        var (root, password) = await ReadRootAsync(view, cancellation);
        return new AuthSecrets(
            root,
            password,
            await ReadLoginAsync(view, SystemUser.Operator, cancellation),
            // It is made after the note in status.
            cluster.Status?.Auth
                is null
                ? new LoginSecret(null, null, null)
                : await ReadLoginAsync(view, SystemUser.Agents, cancellation)
        );
    }

    async Task<LoginSecret> ReadLoginAsync(ClusterView view, SystemUser login, CancellationToken cancellation)
    {
        var answer = await ReadAsync(view.Cluster, login.SecretOf(view.Name), cancellation);
        if (answer.Error is { } error)
            return new(null, null, error.NotFound ? null : error.ToString());
        var secret = answer.Value!;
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
        tokens.Forget(ObjectCache<StoreCluster>.KeyOf(cluster));
        if (tokens.WereRefused(cluster, secrets))
            return null;
        var (tried, wrong) = (0, 0);
        foreach (
            var (user, name, password) in new[]
            {
                (LoginUser.Operator, SystemUser.Operator.User, secrets.Operator.Password),
                (LoginUser.Root, UserClient.Root, secrets.RootPassword),
            }
        )
        {
            if (password is null)
                continue;
            tried++;
            var refusals = 0;
            foreach (var address in addresses)
            {
                var (token, refused) = await users.LogInAsync(address, name, password, cancellation);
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
            wrong++;
        }

        if (wrong == tried)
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
        var answers = await Task.WhenAll(
            asked.Select(async member => (member.Name, IsOn: await users.IsEnabledAsync(member.Address, cancellation)))
        );
        var auth = AuthObservation.Of(
            view,
            answers
                .Where(answer => answer.IsOn is not null)
                .ToDictionary(answer => answer.Name, answer => answer.IsOn == true)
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
                && (await users.RolesAsync(first, login.Value.Token, client, cancellation))?.Contains(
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
        var answers = await Task.WhenAll(
            asked.Select(async member =>
                (member.Name, Knows: await users.KnowsBackupRoleAsync(member.Address, token, cancellation))
            )
        );
        if (answers.All(answer => answer.Knows is null))
            return access;
        var without = answers.Where(answer => answer.Knows == false).Select(answer => answer.Name).Order().ToList();
        return without.Count > 0
            ? access with
            {
                WithoutRole = without,
            }
            : access with
            {
                Given = await TryAgentsAsync([.. asked.Select(member => member.Address)], password, cancellation),
            };
    }

    async Task<bool?> TryAgentsAsync(
        IReadOnlyList<MemberEndpoint> addresses,
        string password,
        CancellationToken cancellation
    )
    {
        foreach (var address in addresses)
        {
            var (token, refused) = await users.LogInAsync(address, SystemUser.Agents.User, password, cancellation);
            if (token is not null)
                return await users.RolesAsync(address, token, SystemUser.Agents.User, cancellation) is { } roles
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
            var (token, refused) = await users.LogInAsync(address, UserClient.Root, password, cancellation);
            if (token is not null)
                return true;
            if (refused)
                return false;
        }

        return null;
    }

    async Task<(RootSecret?, string?)> ReadRootAsync(ClusterView view, CancellationToken cancellation)
    {
        var cluster = view.Cluster;
        if (cluster.Spec.Auth?.RootSecret is not { } wanted)
            return (null, null);
        var answer = await ReadAsync(cluster, wanted.Name, cancellation);
        return answer.Error is { NotFound: false } error
            ? (RootSecret.Unreadable(wanted, cluster.Metadata.NamespaceProperty, error.ToString()), null)
            : RootSecret.Read(wanted, cluster.Metadata.NamespaceProperty, answer.Value);
    }

    Task<ApiResult<V1Secret>> ReadAsync(StoreCluster cluster, string name, CancellationToken cancellation) =>
        api.GetAsync<V1Secret>(new ObjectKey(cluster.Metadata.NamespaceProperty, name), cancellation);
}

/// <param name="Root">Null when the spec names none.</param>
sealed record AuthSecrets(RootSecret? Root, string? RootPassword, LoginSecret Operator, LoginSecret Agents)
{
    /// <summary>Those that were made for this StoreCluster, whether or not they have lost their owner.</summary>
    public IEnumerable<V1Secret> Own => new[] { Operator.Secret, Agents.Secret }.OfType<V1Secret>();

    /// <summary>Passwords go into no log.</summary>
    public override string ToString() => $"{Root?.Version}, {Operator}, {Agents}";
}

/// <summary>The Secret of an <see cref="SystemUser"/>.</summary>
/// <param name="Uid">Null when it does not exist.</param>
/// <param name="Unread">Why it could not be read; null when it was, or does not exist.</param>
sealed record LoginSecret(string? Uid, string? Password, string? Unread)
{
    public V1Secret? Secret { get; init; }

    /// <summary>Whether the same can be tried with both: each pass reads an object of its own.</summary>
    public bool Equals(LoginSecret? other) =>
        other is not null && (Uid, Password, Unread) == (other.Uid, other.Password, other.Unread);

    public override int GetHashCode() => HashCode.Combine(Uid, Password, Unread);

    /// <inheritdoc cref="AuthSecrets.ToString"/>
    public override string ToString() => Uid ?? "";
}
