using System.Collections.Immutable;
using Store.Rpc.Security;
using Store.State;
using Xunit;
using PermissionType = Store.Protocol.Authpb.Permission.Types.Type;

namespace Store.Server.Tests;

/// <summary>Nothing is looked at while a client does not read: then permissions may come and go unseen.</summary>
public sealed class StreamAuthorizationTests
{
    [Fact]
    public void What_was_allowed_later_and_is_taken_away_again_ends_the_stream()
    {
        var now = Allowing("a");
        using var permit = new StreamAuthorizations(() => now).Open();
        permit.Grant(Admitted(now));
        now = Allowing("a", "x");
        permit.Grant(Admitted(now));
        now = Allowing("a");
        Assert.False(permit.IsValid);
    }

    [Fact]
    public void What_was_taken_away_when_something_else_was_allowed_ends_the_stream()
    {
        var now = Allowing("a");
        using var permit = new StreamAuthorizations(() => now).Open();
        permit.Grant(Admitted(now));
        now = Allowing("x");
        permit.Grant(Admitted(now));
        now = Allowing("a", "x");
        Assert.False(permit.IsValid);
    }

    [Fact]
    public void What_comes_and_goes_without_being_used_ends_nothing()
    {
        var now = Allowing("a");
        using var permit = new StreamAuthorizations(() => now).Open();
        permit.Grant(Admitted(now));
        foreach (var later in new[] { Allowing("a", "x"), Allowing("a") })
        {
            now = later;
            Assert.True(permit.IsValid);
        }
    }

    static AuthResult Admitted(AuthView users) => new(StoreError.None, new("alice", 1)) { Checked = users };

    static AuthView Allowing(params string[] keys)
    {
        var role = new AuthRole(
            "role",
            [
                .. keys.Select(key => new RangePermission(
                    PermissionType.Read,
                    GuardedStore.Text(key),
                    GuardedStore.Text("")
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
