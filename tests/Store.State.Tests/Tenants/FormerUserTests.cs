using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Protocol.Tenants;
using Store.State.Links;
using Xunit;
using static Store.State.StoreError;

namespace Store.State.Tests;

public sealed class FormerUserTests
{
    static readonly Dictionary<string, (string User, Func<Machine, StoreError> Leave)> Departures = new()
    {
        ["tenant deleted"] = ("shop", machine => machine.DeleteTenant("shop")),
        ["user removed"] = ("shop", machine => machine.Update(new() { Name = "shop", RemoveUsers = { "shop" } })),
        ["role tenant deleted"] = ("team", machine => machine.DeleteTenant("team")),
        ["role deleted"] = ("team", machine => machine.As("root", new() { RoleDelete = new() { Role = "team" } })),
        ["role revoked"] = ("team", RevokeRole),
    };

    readonly Machine machine = TenantSteps.Start();

    public FormerUserTests()
    {
        SetRoleTenants(isEnabled: true);
        machine.As(
            "root",
            new()
            {
                UserAdd = new() { Name = "shop", Hash = Machine.Text("old password") },
            }
        );
        machine.Create("shop");
        machine.Create("blog");
        machine.AddPrefixRole("team", "/team/");
    }

    public static TheoryData<string> DepartureNames => [.. Departures.Keys];

    [Theory]
    [MemberData(nameof(DepartureNames))]
    public void No_command_assigns_a_former_user_to_another_tenant(string departure)
    {
        var (user, leave) = Departures[departure];
        Assert.Equal(None, leave(machine));

        Assert.Equal(TenantUserReused, machine.Create("new", user: user));
        Assert.Equal(TenantUserReused, machine.Update(new() { Name = "blog", AddUsers = { user } }));
        Assert.Equal(TenantUserReused, Grant(user, machine.Tenant("blog").Role));
        Assert.Equal(TenantUserReused, Receive("new", user));
        machine.As("root", new() { RoleAdd = new() { Name = "new" } });
        Grant(user, "new");
        Assert.Equal(TenantUserReused, machine.GrantPrefix("new", "/new/"));
    }

    [Fact]
    public void A_former_user_is_remembered_after_a_restart_in_a_snapshot_and_on_a_standby()
    {
        machine.DeleteTenant("shop");
        machine.Reopen();

        Assert.Equal(TenantUserReused, machine.Create("shop"));
        Assert.Equal(TenantUserReused, machine.Restored().Create("shop"));
        Assert.Equal((1u, "shop"), AuthStates.TryRead(AuthStates.Of(machine.View.Auth))!.Users["shop"].FormerTenant);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_recreated_or_moved_user_has_neither_the_old_password_nor_its_tokens(bool isMoved)
    {
        var authenticatedAt = machine.View.Auth.Revision;
        machine.DeleteTenant("shop");
        if (!isMoved)
            machine.As("root", new() { UserDelete = new() { Name = "shop" } });

        Assert.Equal(None, isMoved ? Receive("shop", "shop") : machine.Create("shop"));

        Assert.True(machine.View.Auth.Users["shop"].PasswordHash.IsEmpty);
        Assert.False(machine.View.Auth.IsAuthenticated("shop", authenticatedAt));
    }

    [Fact]
    public void A_user_can_return_to_its_tenant_and_can_be_reassigned_explicitly()
    {
        RevokeRole(machine);
        machine.DeleteTenant("shop");
        var reassign = new TenantUpdateRequest
        {
            Name = "team",
            AddUsers = { "shop" },
            ReuseCredentials = true,
        };

        Assert.Equal(None, Grant("team", "team"));
        Assert.Equal(None, machine.Update(reassign));
        Assert.Equal(None, SetRoleTenants(isEnabled: false));
        Assert.Equal(None, SetRoleTenants(isEnabled: true));
        Assert.Equal(None, machine.PutAs("shop", "/team/a"));
    }

    static StoreError RevokeRole(Machine machine)
    {
        var revoke = new AuthUserRevokeRoleRequest { Name = "team", Role = "team" };
        return machine.As("root", new() { UserRevokeRole = revoke });
    }

    StoreError SetRoleTenants(bool isEnabled) =>
        machine.Manage(new() { Configure = new() { RoleTenants = isEnabled } });

    StoreError Grant(string user, string role)
    {
        var grant = new AuthUserGrantRoleRequest { User = user, Role = role };
        return machine.As("root", new() { UserGrantRole = grant });
    }

    StoreError Receive(string tenant, string user)
    {
        var source = TenantSteps.Start();
        source.Create(tenant, user: user);
        var definition = AuthStates.Of(source.View.Auth, source.Tenant(tenant));
        var link = new CreateLink { Tenant = tenant, Definition = definition };
        return machine.Replicate(new() { Create = link });
    }
}
