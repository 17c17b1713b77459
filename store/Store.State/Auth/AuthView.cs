using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text;
using Google.Protobuf;

namespace Store.State;

/// <summary>Users, roles and whether they count, at one moment. Part of every <see cref="StateView"/>, so that a read
/// and its permission are of the same state.</summary>
/// <param name="Revision">Rises with every change of users, roles and permissions; starts at 1.</param>
/// <param name="EnabledSince">The revision at which authentication was last turned on: tokens from before are
/// void.</param>
public sealed record AuthView(
    bool Enabled,
    ulong Revision,
    ulong EnabledSince,
    ImmutableDictionary<string, AuthUser> Users,
    ImmutableDictionary<string, AuthRole> Roles
)
{
    /// <summary>The name of the user that must exist, and of the role that may do everything.</summary>
    public const string Root = "root";

    /// <summary>
    /// The role of backup agents: whoever has it may take copies of everything, and gets no right to a key by it. It is
    /// a role like any other, in etcd's clusters too, and only the name means something. The colon is there because a
    /// role "backup" may exist already, and its users must not gain anything.
    /// </summary>
    public const string Backup = "store:backup";

    /// <summary>
    /// A built-in role that may read and write every key, and compact. kube-apiserver needs exactly that, and etcd has
    /// no way to grant compaction short of the role root.
    /// </summary>
    public const string ReadWrite = "store:readwrite";

    /// <summary>
    /// A built-in role that may read compacted history from backups, of the keys that the user may read. Compaction is
    /// how a deleted secret is removed from a store, so a permission on the key alone must not bring it back.
    /// </summary>
    public const string History = "store:history";

    static readonly RangePermission EveryKey = new(
        Protocol.Authpb.Permission.Types.Type.Readwrite,
        ByteString.CopyFrom(0),
        ByteString.CopyFrom(0)
    );

    public static readonly AuthView Initial = new(
        false,
        1,
        0,
        ImmutableDictionary<string, AuthUser>.Empty,
        ImmutableDictionary<string, AuthRole>.Empty
    );

    /// <summary>etcd lists and stores names in the order of their bytes.</summary>
    public static readonly IComparer<string> NameOrder = Comparer<string>.Create(
        (a, b) => Encoding.UTF8.GetBytes(a).AsSpan().SequenceCompareTo(Encoding.UTF8.GetBytes(b))
    );

    /// <summary>Merged when a user first asks; a change of users or roles begins with an empty one.</summary>
    readonly ConcurrentDictionary<string, KeyPermissions> rights = new(StringComparer.Ordinal);

    AuthView(AuthView other)
    {
        (Enabled, Revision, EnabledSince, Users, Roles) = (
            other.Enabled,
            other.Revision,
            other.EnabledSince,
            other.Users,
            other.Roles
        );
        rights = new(StringComparer.Ordinal);
    }

    /// <summary>Estimated memory of users and roles. Computed once for each view.</summary>
    public long Bytes =>
        field != 0 ? field : field = 1 + Users.Values.Sum(user => user.Bytes) + Roles.Values.Sum(role => role.Bytes);

    public IEnumerable<AuthUser> UsersInOrder => Users.Values.OrderBy(user => user.Name, NameOrder);

    public IEnumerable<AuthRole> RolesInOrder => Roles.Values.OrderBy(role => role.Name, NameOrder);

    /// <summary>Whether somebody who logged in as the user at the auth revision is still logged in.</summary>
    public bool IsLoggedIn(string user, ulong revision) =>
        Enabled
        && revision >= EnabledSince
        && Users.TryGetValue(user, out var known)
        && revision >= known.PasswordSince;

    /// <summary>Whether the user has the role <see cref="Backup"/> and no other.</summary>
    public bool OnlyBacksUp(string? user) =>
        user is not null && Users.TryGetValue(user, out var known) && known.Roles is [Backup];

    /// <summary>Whether a user who was let in by the earlier view may still do all that.</summary>
    public bool KeepsRights(AuthView earlier, string user)
    {
        if (!Enabled)
            return true;
        if (!earlier.Enabled || EnabledSince != earlier.EnabledSince)
            return false;
        return Users.TryGetValue(user, out var now)
            && earlier.Users.TryGetValue(user, out var then)
            && now.PasswordSince == then.PasswordSince
            && then.Roles.All(role => now.Roles.Contains(role) && KeepsPermissions(earlier, role));
    }

    bool KeepsPermissions(AuthView earlier, string role)
    {
        var then = earlier.Roles.GetValueOrDefault(role);
        var now = Roles.GetValueOrDefault(role);
        return ReferenceEquals(now, then)
            || (then?.Permissions.All(each => now?.Permissions.Contains(each) == true) ?? true);
    }

    internal KeyPermissions RightsOf(AuthUser user) =>
        rights.GetOrAdd(user.Name, static (_, given) => given.View.Merge(given.User), (View: this, User: user));

    KeyPermissions Merge(AuthUser user)
    {
        var permissions = user
            .Roles.SelectMany(name => Roles.TryGetValue(name, out var role) ? role.Permissions : [])
            .ToList();
        if (user.Roles.Contains(ReadWrite))
            permissions.Add(EveryKey);
        return new(
            KeyRanges.Of(permissions.Where(each => each.Reads)),
            KeyRanges.Of(permissions.Where(each => each.Writes))
        );
    }
}

sealed record KeyPermissions(KeyRanges Readable, KeyRanges Writable);
