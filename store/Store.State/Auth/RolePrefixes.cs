using Google.Protobuf;
using Store.Protocol.Replicated;
using Store.State.Keyspaces;
using Store.State.Mvcc;

namespace Store.State.Auth;

/// <summary>Determines which roles qualify as role tenants.</summary>
public static class RolePrefixes
{
    /// <summary>Returns the role's <see cref="PrefixOf"/> as it would be after the command.</summary>
    public static ByteString? PrefixAfter(Command command, AuthRole role) =>
        RoleOf(command) != role.Name ? PrefixOf(role)
        : command.RoleDelete is null ? PrefixOf(Changed(role, command))
        : null;

    internal static string? RoleOf(Command command) =>
        command.RoleGrantPermission?.Name ?? command.RoleRevokePermission?.Role ?? command.RoleDelete?.Role;

    /// <summary>Returns the role as it would be after a permission is granted or revoked.</summary>
    static AuthRole Changed(AuthRole role, Command command)
    {
        var granted = command.RoleGrantPermission?.Perm;
        var range = (
            granted?.Key ?? command.RoleRevokePermission?.Key,
            granted?.RangeEnd ?? command.RoleRevokePermission?.RangeEnd
        );
        var others = role.Permissions.RemoveAll(each => (each.Key, each.RangeEnd) == range);
        return role with
        {
            Permissions = granted is null ? others : others.Add(new(granted.PermType, granted.Key, granted.RangeEnd)),
        };
    }

    /// <summary>Returns the prefix of a role that qualifies as a tenant, or <c>null</c> for any other role.</summary>
    internal static ByteString? PrefixOf(AuthRole role) =>
        role.Name != AuthView.Root
        && !role.Name.StartsWith("store:", StringComparison.Ordinal)
        && role.Permissions is [{ Reads: true, Writes: true } only]
        && KeySpan.OfPrefix(only.Key) is var keys
        && keys.To == only.RangeEnd
        && !keys.Overlaps(Keyspace.Reserved)
            ? only.Key
            : null;
}
