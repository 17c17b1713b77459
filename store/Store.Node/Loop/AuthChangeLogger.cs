using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using Store.State.Auth;

namespace Store.Node.Loop;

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
            LoopLog.AuthEnabled(logger);
        else if (!auth.Enabled && before.Enabled)
            LoopLog.AuthDisabled(logger);
    }

    void LogUsers(AuthView before, AuthView auth)
    {
        foreach (var user in auth.Users.Values)
        {
            if (!before.Users.TryGetValue(user.Name, out var known))
                LoopLog.UserAdded(logger, user.Name);
            else if (known.PasswordSince != user.PasswordSince)
                LoopLog.PasswordChanged(logger, user.Name, user.Roles);
            LogRolesOf(user, known?.Roles ?? [], auth);
        }
        foreach (var deleted in before.Users.Values.Where(user => !auth.Users.ContainsKey(user.Name)))
            LoopLog.UserDeleted(logger, deleted.Name, deleted.Roles);
    }

    void LogRolesOf(AuthUser user, ImmutableArray<string> before, AuthView auth)
    {
        if (before == user.Roles)
            return;
        foreach (var role in user.Roles.Except(before, StringComparer.Ordinal))
            LoopLog.RoleGranted(logger, user.Name, user.Roles, role);
        // Deleting a role also removes the role from all users. Do not log these removals as revocations.
        foreach (var role in before.Except(user.Roles, StringComparer.Ordinal))
            if (role == AuthView.Root || auth.Roles.ContainsKey(role))
                LoopLog.RoleRevoked(logger, user.Name, before, user.Roles, role);
    }

    void LogRoles(ImmutableDictionary<string, AuthRole> before, ImmutableDictionary<string, AuthRole> roles)
    {
        foreach (var role in roles.Values)
        {
            if (!before.TryGetValue(role.Name, out var known))
                LoopLog.RoleCreated(logger, role.Name);
            if (ReferenceEquals(known, role))
                continue;
            var permissions = known?.Permissions ?? [];
            foreach (var granted in role.Permissions.Except(permissions))
                LoopLog.PermissionGranted(logger, role.Name, granted.Type.ToString().ToUpperInvariant());
            foreach (var revoked in permissions.Where(each => !role.Permissions.Any(now => IsSameRange(now, each))))
                LoopLog.PermissionRevoked(
                    logger,
                    role.Name,
                    revoked.Key.ToStringUtf8(),
                    revoked.RangeEnd.ToStringUtf8()
                );
        }
        foreach (var deleted in before.Keys.Where(name => !roles.ContainsKey(name)))
            LoopLog.RoleDeleted(logger, deleted);
    }

    static bool IsSameRange(RangePermission a, RangePermission b) => a.Key == b.Key && a.RangeEnd == b.RangeEnd;
}
