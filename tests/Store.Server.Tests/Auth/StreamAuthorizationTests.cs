using System.Collections.Immutable;
using Store.Rpc.Security;
using Store.State;
using Store.State.Auth;
using Xunit;
using PermissionType = Store.Protocol.Authpb.Permission.Types.Type;

namespace Store.Server.Tests;

/// <summary>
/// Tests permissions that change between two authorization checks of a stream. No checks run while the client is not
/// reading, so a permission can be granted and revoked again before the next check.
/// </summary>
[Tier2]
public sealed class StreamAuthorizationTests
{
    [Fact]
    public void Revoking_a_permission_that_was_granted_after_the_stream_opened_invalidates_the_stream()
    {
        var view = CreateViewAllowing("a");
        using var authorization = new StreamAuthorizations(() => view).Open();
        authorization.Grant(Authorized(view));
        view = CreateViewAllowing("a", "x");
        authorization.Grant(Authorized(view));
        view = CreateViewAllowing("a");
        Assert.False(authorization.IsValid);
    }

    [Fact]
    public void Revoking_a_permission_while_granting_another_one_invalidates_the_stream()
    {
        var view = CreateViewAllowing("a");
        using var authorization = new StreamAuthorizations(() => view).Open();
        authorization.Grant(Authorized(view));
        view = CreateViewAllowing("x");
        authorization.Grant(Authorized(view));
        view = CreateViewAllowing("a", "x");
        Assert.False(authorization.IsValid);
    }

    [Fact]
    public void Granting_and_revoking_an_unused_permission_does_not_invalidate_the_stream()
    {
        var view = CreateViewAllowing("a");
        using var authorization = new StreamAuthorizations(() => view).Open();
        authorization.Grant(Authorized(view));
        foreach (var later in new[] { CreateViewAllowing("a", "x"), CreateViewAllowing("a") })
        {
            view = later;
            Assert.True(authorization.IsValid);
        }
    }

    static AuthResult Authorized(AuthView users) => new(StoreError.None, new("alice", 1)) { CheckedView = users };

    static AuthView CreateViewAllowing(params string[] keys)
    {
        var role = new AuthRole(
            "role",
            [
                .. keys.Select(key => new RangePermission(
                    PermissionType.Read,
                    AuthEnabledStore.Text(key),
                    AuthEnabledStore.Text("")
                )),
            ]
        );
        return AuthView.Initial with
        {
            Enabled = true,
            Users = ImmutableDictionary<string, AuthUser>.Empty.Add("alice", new("alice", default, false, ["role"], 1)),
            Roles = ImmutableDictionary<string, AuthRole>.Empty.Add("role", role),
        };
    }
}
