using Operator.Core.Model;

namespace Operator.Core.Auth;

/// <summary>The user that the operator is authenticated as.</summary>
public enum LoginUser
{
    /// <summary>The operator is not authenticated, or does not need to be.</summary>
    None,

    /// <summary>The root user, authenticated with the password from its Secret or the setup password.</summary>
    Root,

    /// <summary>The operator's own user, <see cref="SystemUser.Operator"/>.</summary>
    Operator,
}

/// <summary>
/// The cluster's authentication state. It is observed only if spec.auth is set or the operator has enabled
/// authentication.
/// </summary>
public sealed record AuthObservation : Observation.OfAuth
{
    /// <summary>
    /// Whether a majority of members report that authentication is enabled, or <c>null</c> if there is no majority
    /// either way.
    /// </summary>
    public bool? Enabled { get; init; }

    /// <summary>Whether authentication is enabled, as reported by each member that responded.</summary>
    public IReadOnlyDictionary<MemberName, bool> Reported { get; init; } = new Dictionary<MemberName, bool>();

    /// <summary>Returns whether the member reports the same authentication state as the majority.</summary>
    public bool Agrees(MemberName member) => Reported.TryGetValue(member, out var reported) && reported == Enabled;

    public LoginUser AuthenticatedAs { get; init; }

    /// <summary>
    /// Whether the members rejected every password that the operator has, as opposed to being unreachable.
    /// </summary>
    public bool Rejected { get; init; }

    public bool IsLockedOut => this is { Enabled: true, AuthenticatedAs: LoginUser.None, Rejected: true };

    /// <summary>The UID of the operator's credentials Secret, or <c>null</c> if the Secret does not exist.</summary>
    public string? LoginSecretUid { get; init; }

    /// <summary>
    /// The error from reading the operator's credentials Secret, or <c>null</c> if the read succeeded.
    /// </summary>
    public string? LoginSecretError { get; init; }

    /// <summary>
    /// Whether the operator authenticated with the password from a previous Secret. In that case, the password from the
    /// current Secret may not have been set in the store yet.
    /// </summary>
    public bool IsLoginSecretNew { get; init; }

    /// <summary>The state of the root password Secret, or <c>null</c> if the spec does not reference one.</summary>
    public RootSecret? Root { get; init; }

    /// <summary>
    /// Whether root can authenticate with the password in the Secret, or <c>null</c> if this was not tested. The test
    /// is skipped if the status already records this version of the Secret.
    /// </summary>
    public bool? RootHasPassword { get; init; }

    /// <summary>
    /// Whether a member reports that <see cref="MemberAuth.ClientUser"/> is missing or lacks its role.
    /// </summary>
    public bool ClientUserLacksRole { get; init; }

    public AgentAccess Agents { get; init; } = new();

    /// <summary>Determines the authentication state from the reports of a majority of members.</summary>
    /// <remarks>
    /// A single report is not trusted, because that would allow the following attack:
    /// 1. An attacker compromises orders-1 and makes it report that authentication is disabled.
    /// 2. The operator enables authentication through that member, and thereby sends it the root password.
    /// Once the operator has enabled authentication, one report that it is still enabled is sufficient, provided that
    /// no member contradicts it.
    /// </remarks>
    public static AuthObservation FromReports(ClusterView view, IReadOnlyDictionary<MemberName, bool> reported)
    {
        var diagnosis = Diagnosis.Create(view, invalidSpec: null, template: null);
        // Count all members until the cluster is bootstrapped. The first member would otherwise be excluded, because an
        // operation on it is still in progress.
        var counted = (view.IsBootstrapped ? MemberListAgreement.Participants(diagnosis) : diagnosis.Members)
            .Select(member => member.Name)
            .ToList();
        int CountReporting(bool isOn) =>
            counted.Count(member => reported.TryGetValue(member, out var enabled) && enabled == isOn);
        var on = CountReporting(true);
        var off = CountReporting(false);
        var isKnown = view.Status.Auth?.RootSecretVersion is not null && on > 0 && !reported.Values.Contains(false);
        return new AuthObservation
        {
            Reported = reported,
            Enabled =
                2 * on > counted.Count || isKnown ? true
                : 2 * off > counted.Count ? false
                : null,
        };
    }
}

/// <summary>The state of the backup agents' user, <see cref="SystemUser.Agents"/>.</summary>
public sealed record AgentAccess
{
    /// <summary>The UID of the agents' Secret, or <c>null</c> if the Secret does not exist.</summary>
    public string? SecretUid { get; init; }

    /// <summary>The error from reading the agents' Secret, or <c>null</c> if the read succeeded.</summary>
    public string? SecretError { get; init; }

    /// <summary>Whether the Secret lacks the password that is derived from the key of the sites.</summary>
    public bool DiffersFromSites { get; init; }

    /// <summary>The members that do not support <see cref="SystemUser.BackupRole"/>.</summary>
    public IReadOnlyList<MemberName> WithoutRole { get; init; } = [];

    /// <summary>
    /// Whether the agents can authenticate with the password in the Secret and have the correct roles. They must have
    /// <see cref="SystemUser.BackupRole"/> and must not have <see cref="SystemUser.RootRole"/>. The value is
    /// <c>null</c> if the test was skipped because the status already records the access.
    /// </summary>
    public bool? IsGranted { get; init; }

    /// <summary>The value to record in the status once access has been granted.</summary>
    public string Desired => $"{SystemUser.BackupRole}@{SecretUid}";
}

public static class AuthView
{
    extension(ClusterView view)
    {
        /// <summary>The authentication state, or <c>null</c> if the operator does not manage authentication.</summary>
        public AuthObservation? Auth =>
            view.Observations.Auth switch
            {
                AuthObservation observed => observed,
                null => null,
            };
    }
}
