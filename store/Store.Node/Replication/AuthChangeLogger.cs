using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using Store.State.Auth;

namespace Store.Node.Replication;

/// <summary>Logs changes to users, roles and permissions with etcd's messages. It runs on the replica thread.</summary>
/// <param name="previous">The state at startup, which is not logged.</param>
sealed class AuthChangeLogger(AuthView previous, ILogger logger)
{
    AuthView previous = previous;

    public void LogChanges(AuthView auth)
    {
        if (ReferenceEquals(auth, previous))
            return;
        var before = previous;
        previous = auth;
        LogRoles(before.Roles, auth.Roles);
        LogUsers(before, auth);
        if (auth.Enabled && auth.EnabledSince != before.EnabledSince)
            ReplicationLog.AuthEnabled(logger);
        else if (!auth.Enabled && before.Enabled)
            ReplicationLog.AuthDisabled(logger);
    }

    void LogUsers(AuthView before, AuthView auth)
    {
        foreach (var user in auth.Users.Values)
        {
            if (!before.Users.TryGetValue(user.Name, out var known))
                ReplicationLog.UserAdded(logger, user.Name);
            else if (known.PasswordSince != user.PasswordSince)
                ReplicationLog.PasswordChanged(logger, user.Name, user.Roles);
            LogRolesOf(user, known?.Roles ?? [], auth);
        }
        foreach (var deleted in before.Users.Values.Where(user => !auth.Users.ContainsKey(user.Name)))
            ReplicationLog.UserDeleted(logger, deleted.Name, deleted.Roles);
    }

    void LogRolesOf(AuthUser user, ImmutableArray<string> before, AuthView auth)
    {
        if (before == user.Roles)
            return;
        foreach (var role in user.Roles.Except(before, StringComparer.Ordinal))
            ReplicationLog.RoleGranted(logger, user.Name, user.Roles, role);
        // Deleting a role also removes the role from all users. Do not log these removals as revocations.
        foreach (var role in before.Except(user.Roles, StringComparer.Ordinal))
            if (role == AuthView.Root || auth.Roles.ContainsKey(role))
                ReplicationLog.RoleRevoked(logger, user.Name, before, user.Roles, role);
    }

    void LogRoles(ImmutableDictionary<string, AuthRole> before, ImmutableDictionary<string, AuthRole> roles)
    {
        foreach (var role in roles.Values)
        {
            if (!before.TryGetValue(role.Name, out var known))
                ReplicationLog.RoleCreated(logger, role.Name);
            if (ReferenceEquals(known, role))
                continue;
            var permissions = known?.Permissions ?? [];
            foreach (var granted in role.Permissions.Except(permissions))
                ReplicationLog.PermissionGranted(logger, role.Name, granted.Type.ToString().ToUpperInvariant());
            foreach (var revoked in permissions.Where(each => !role.Permissions.Any(now => IsSameRange(now, each))))
                ReplicationLog.PermissionRevoked(
                    logger,
                    role.Name,
                    revoked.Key.ToStringUtf8(),
                    revoked.RangeEnd.ToStringUtf8()
                );
        }
        foreach (var deleted in before.Keys.Where(name => !roles.ContainsKey(name)))
            ReplicationLog.RoleDeleted(logger, deleted);
    }

    static bool IsSameRange(RangePermission a, RangePermission b) => a.Key == b.Key && a.RangeEnd == b.RangeEnd;
}
