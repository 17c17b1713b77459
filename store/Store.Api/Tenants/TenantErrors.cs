using Google.Protobuf;
using Grpc.Core;
using Store.Protocol;
using Store.Protocol.Replicated;
using Store.Rpc.Calls;
using Store.State;
using Store.State.Auth;
using Store.State.Views;

namespace Store.Api.Tenants;

/// <summary>
/// Adds the offending user, tenant or prefix to an error. The state machine returns only an error code, so the cause is
/// looked up afterward, and is omitted if it has disappeared in the meantime.
/// </summary>
static class TenantErrors
{
    const int MaxQuotedLength = 400;

    public static RpcResult Explain(RpcResult result, Command command, StateView view) =>
        CauseOf(result.Error, command, view) is { } cause
            ? new Status(result.Status.StatusCode, $"{result.Status.Detail} ({cause})")
            : result;

    public static string Quote(string name) =>
        $"'{ControlCharacters.Escape(name.Length > MaxQuotedLength ? name[..MaxQuotedLength] + "..." : name)}'";

    static string? CauseOf(StoreError error, Command command, StateView view)
    {
        var auth = view.Auth;
        var create = command.Tenant?.Create;
        var update = command.Tenant?.Update;
        var target = command.UserGrantRole is { } grant
            ? auth.Tenants.WithRole(grant.Role)
            : auth.Tenants.Find(update?.Name ?? command.Tenant?.Begin?.Name ?? "");
        var causes = error switch
        {
            StoreError.TenantUserTaken => from user in JoiningUsers(command, auth)
            let owner = auth.TenantOf(user)
            where owner is not null && owner != target
            select $"user {Quote(user)} belongs to tenant {Quote(owner.Name)}",
            StoreError.TenantUserReused => from name in JoiningUsers(command, auth)
            let user = auth.Users.GetValueOrDefault(name)
            where user?.HasLeftOtherThan(target) == true
            select $"user {Quote(name)} belonged to tenant {Quote(user.FormerTenant!.Value.Name)}",
            StoreError.TenantUserIsRoot => from user in JoiningUsers(command, auth)
            where auth.Users.GetValueOrDefault(user)?.IsRoot == true
            select $"user {Quote(user)} has the root role",
            StoreError.RoleNotGranted when update is not null => from user in update.RemoveUsers
            where auth.TenantOf(user) != target
            select $"user {Quote(user)} does not belong to tenant {Quote(update.Name)}",
            StoreError.TenantServerNameTaken => from name in (create?.Endpoint ?? update!.Endpoint).ServerNames
            let owner = auth.Tenants.WithServerName(name)
            where owner is not null && owner != target
            select $"{Quote(name)} belongs to tenant {Quote(owner.Name)}",
            StoreError.TenantPrefixOverlap => Overlaps(command, auth),
            StoreError.TenantNotEmpty when target is not null =>
            [
                $"tenant {Quote(target.Name)} has {view.UsageOf(target.Id).Keys} keys",
            ],
            _ => null,
        };
        return causes?.FirstOrDefault();
    }

    static IEnumerable<string> JoiningUsers(Command command, AuthView auth)
    {
        if ((command.Tenant?.Create?.Users ?? command.Tenant?.Update?.AddUsers) is { } users)
            return users;
        if (command.UserGrantRole is { } grant)
            return [grant.User];
        var roles = NewPrefixes(command, auth).Select(each => each.Role).ToHashSet();
        return auth.UsersInOrder.Where(user => user.Roles.Any(roles.Contains)).Select(user => user.Name);
    }

    static IEnumerable<string> Overlaps(Command command, AuthView auth)
    {
        // Among sorted prefixes, a prefix that overlaps any other is followed by one that it overlaps.
        var sorted = NewPrefixes(command, auth)
            .Concat(auth.Tenants.All.Select(tenant => (tenant.Role, Prefix: tenant.Keys.From)))
            .OrderBy(each => each.Prefix, Comparer<ByteString>.Create((a, b) => a.Span.SequenceCompareTo(b.Span)))
            .ToList();
        return from pair in sorted.Zip(sorted.Skip(1))
            where pair.Second.Prefix.Span.StartsWith(pair.First.Prefix.Span)
            select $"{Describe(pair.First)} overlaps {Describe(pair.Second)}";

        static string Describe((string Role, ByteString Prefix) each) =>
            $"{Quote(each.Prefix.ToStringUtf8())} of role {Quote(each.Role)}";
    }

    /// <summary>Returns the roles that the command would turn into tenants, with their prefixes.</summary>
    static IEnumerable<(string Role, ByteString Prefix)> NewPrefixes(Command command, AuthView auth) =>
        from role in auth.Roles.Values
        where auth.Tenants.WithRole(role.Name) is null
        let prefix = RolePrefixes.PrefixAfter(command, role)
        where prefix is not null
        select (role.Name, prefix);
}
