using Operator.Core.Model;

namespace Operator.Core.Auth;

/// <summary>Whom the members take the operator for.</summary>
public enum LoginUser
{
    /// <summary>Nobody: it is not logged in, or need not be.</summary>
    None,

    /// <summary>root, by the password in the user's Secret.</summary>
    Root,

    /// <summary><see cref="SystemUser.Operator"/>.</summary>
    Operator,
}

/// <summary>The cluster's authentication state. It is observed only if spec.auth is set or the operator enabled
/// authentication.</summary>
public sealed record AuthObservation
{
    /// <summary>As most members say; null while they do not.</summary>
    public bool? Enabled { get; init; }

    /// <summary>Whether authentication is on, by the members that answered.</summary>
    public IReadOnlyDictionary<MemberName, bool> Said { get; init; } = new Dictionary<MemberName, bool>();

    /// <summary>Whether it says what most say.</summary>
    public bool Agrees(MemberName member) => Said.TryGetValue(member, out var said) && said == Enabled;

    public LoginUser LoggedInAs { get; init; }

    /// <summary>Nobody lets it in with any password that it has, and not only because nobody answers.</summary>
    public bool Refused { get; init; }

    public bool IsLockedOut => this is { Enabled: true, LoggedInAs: LoginUser.None, Refused: true };

    /// <summary>Uid of the operator's own Secret; null when it does not exist.</summary>
    public string? LoginSecretUid { get; init; }

    /// <summary>Why it is not known whether the operator's own Secret exists; null when it is.</summary>
    public string? LoginSecretUnread { get; init; }

    /// <summary>It is logged in with the password of a former Secret, and members may not know that of the present
    /// one.</summary>
    public bool IsLoginSecretNew { get; init; }

    /// <summary>Null where no Secret is asked for.</summary>
    public RootSecret? Root { get; init; }

    /// <summary>Whether root is let in with the password in the Secret; null when that was not tried: it is when status
    /// does not say so already.</summary>
    public bool? RootHasPassword { get; init; }

    /// <summary>A member reports that <see cref="MemberAuth.ClientUser"/> is missing or lacks its role.</summary>
    public bool ClientUserLacksRole { get; init; }

    public AgentAccess Agents { get; init; } = new();

    /// <summary>What most members say.</summary>
    /// <remarks>
    /// One member's word is not enough:
    ///   1. somebody has taken over orders-1, and has it say that authentication is off;
    ///   2. the operator would turn it on there, and so tell it root's password.
    /// Where the operator has turned it on, one is enough to say that it still is, while nobody says otherwise.
    /// </remarks>
    public static AuthObservation Of(ClusterView view, IReadOnlyDictionary<MemberName, bool> said)
    {
        var diagnosis = Diagnosis.Of(view, invalidSpec: null, template: null);
        // The first member is on its way in until the cluster has formed.
        var asked = (view.Formed ? MemberListAgreement.Asked(diagnosis) : diagnosis.Members)
            .Select(member => member.Name)
            .ToList();
        int Saying(bool isOn) => asked.Count(member => said.TryGetValue(member, out var word) && word == isOn);
        var (on, off) = (Saying(true), Saying(false));
        var isKnown = view.Status.Auth?.RootSecretVersion is not null && on > 0 && !said.Values.Contains(false);
        return new AuthObservation
        {
            Said = said,
            Enabled =
                2 * on > asked.Count || isKnown ? true
                : 2 * off > asked.Count ? false
                : null,
        };
    }
}

/// <summary>The state of the backup agents' user, <see cref="SystemUser.Agents"/>.</summary>
public sealed record AgentAccess
{
    /// <summary>Of the Secret; null when it does not exist.</summary>
    public string? SecretUid { get; init; }

    /// <summary>Why it is not known whether the Secret exists; null when it is.</summary>
    public string? SecretUnread { get; init; }

    /// <summary>Members that do not know <see cref="SystemUser.BackupRole"/>.</summary>
    public IReadOnlyList<MemberName> WithoutRole { get; init; } = [];

    /// <summary>
    /// Whether they are let in with the password in the Secret and have <see cref="SystemUser.BackupRole"/> and not
    /// <see cref="SystemUser.RootRole"/>; null when that was not tried: it is when status does not say so already.
    /// </summary>
    public bool? Given { get; init; }

    /// <summary>As status says it once it was given.</summary>
    public string Wanted => $"{SystemUser.BackupRole}@{SecretUid}";
}

public static class AuthView
{
    extension(ClusterView view)
    {
        /// <summary>Null if the operator does not manage authentication.</summary>
        public AuthObservation? Auth => view.Observed<AuthObservation>();
    }
}
