using Microsoft.Extensions.Logging;

namespace Store.Server;

static partial class Log
{
    [LoggerMessage(Level = LogLevel.Information, Message = "enabled authentication")]
    public static partial void AuthEnabled(ILogger logger);

    [LoggerMessage(Level = LogLevel.Information, Message = "disabled authentication")]
    public static partial void AuthDisabled(ILogger logger);

    [LoggerMessage(Level = LogLevel.Information, Message = "added a user")]
    public static partial void UserAdded(ILogger logger, string userName);

    [LoggerMessage(Level = LogLevel.Information, Message = "deleted a user")]
    public static partial void UserDeleted(ILogger logger, string userName, IEnumerable<string> userRoles);

    [LoggerMessage(Level = LogLevel.Information, Message = "changed a password of a user")]
    public static partial void PasswordChanged(ILogger logger, string userName, IEnumerable<string> userRoles);

    [LoggerMessage(Level = LogLevel.Information, Message = "granted a role to a user")]
    public static partial void RoleGranted(
        ILogger logger,
        string userName,
        IEnumerable<string> userRoles,
        string addedRoleName
    );

    [LoggerMessage(Level = LogLevel.Information, Message = "revoked a role from a user")]
    public static partial void RoleRevoked(
        ILogger logger,
        string userName,
        IEnumerable<string> oldUserRoles,
        IEnumerable<string> newUserRoles,
        string revokedRoleName
    );

    [LoggerMessage(Level = LogLevel.Information, Message = "created a role")]
    public static partial void RoleCreated(ILogger logger, string roleName);

    [LoggerMessage(Level = LogLevel.Information, Message = "deleted a role")]
    public static partial void RoleDeleted(ILogger logger, string roleName);

    /// <param name="userName">The role's: etcd has it under this name.</param>
    [LoggerMessage(Level = LogLevel.Information, Message = "granted/updated a permission to a user")]
    public static partial void PermissionGranted(ILogger logger, string userName, string permissionName);

    [LoggerMessage(Level = LogLevel.Information, Message = "revoked a permission on range")]
    public static partial void PermissionRevoked(ILogger logger, string roleName, string key, string rangeEnd);
}
