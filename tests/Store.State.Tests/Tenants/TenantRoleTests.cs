using Store.Protocol.Replicated;
using Store.State.Auth;
using Xunit;

namespace Store.State.Tests;

public sealed class TenantRoleTests
{
    readonly Machine machine = TenantSteps.Start();

    StoreError EnableRoleTenants() => machine.Manage(new() { Configure = new() { RoleTenants = true } });

    [Fact]
    public void A_prefix_role_becomes_a_tenant_with_its_existing_keys_and_is_released_when_it_is_deleted()
    {
        machine.AddPrefixRole("shop", "/shop/");
        machine.PutAs("shop", "/shop/a", 100);
        var live = machine.View.LiveBytes;
        Assert.Equal(StoreError.None, EnableRoleTenants());
        Assert.Equal(live, machine.Usage("shop").Bytes);
        Assert.Equal(StoreError.None, machine.PutAs("shop", "/shop/b"));
        Assert.Equal(StoreError.None, machine.CompactAs("shop"));
        Assert.Equal(StoreError.PermissionDenied, machine.PutAs("shop", "/blog/a"));

        Assert.Equal(StoreError.None, machine.RunAs("root", new() { RoleDelete = new() { Role = "shop" } }));
        Assert.Empty(machine.View.Auth.Tenants.All);
        Assert.Equal(StoreError.PermissionDenied, machine.GrantAs("shop", 1));
        machine.DeleteAs("root", "/shop/", "/shop0");
        machine.CompactAs("root");
        Assert.Equal(0, machine.View.LiveBytes);
    }

    [Theory]
    [InlineData("/shop/")]
    [InlineData("/shop/a/")]
    [InlineData("/s")]
    public void Overlapping_prefixes_are_rejected_in_either_order(string prefix)
    {
        machine.AddPrefixRole("shop", "/shop/");
        machine.AddPrefixRole("blog", prefix);
        AssertRejected(StoreError.TenantPrefixOverlap, EnableRoleTenants);
        machine.RunAs("root", new() { RoleDelete = new() { Role = "blog" } });
        Assert.Equal(StoreError.None, EnableRoleTenants());
        machine.RunAs("root", new() { RoleAdd = new() { Name = "blog" } });
        AssertRejected(StoreError.TenantPrefixOverlap, () => machine.GrantPrefix("blog", prefix));
    }

    [Fact]
    public void Changes_that_would_break_isolation_are_rejected_and_change_nothing()
    {
        EnableRoleTenants();
        machine.Create("shop");
        machine.AddPrefixRole("blog", "/blog/");
        AssertRejected(StoreError.TenantExists, () => machine.Create("blog", user: "new"));
        AssertRejected(StoreError.TenantNameInvalid, () => machine.Create("a/b"));
        AssertRejected(StoreError.TenantUserTaken, () => machine.Create("wiki", user: "shop"));
        AssertRejected(StoreError.TenantUserIsRoot, () => machine.Create("wiki", user: "root"));
        AssertRejected(StoreError.TenantUserTaken, () => Grant("shop", "blog"));
        AssertRejected(StoreError.TenantUserIsRoot, () => Grant("shop", "root"));
        AssertRejected(StoreError.TenantRoleManaged, () => machine.GrantPrefix("blog", "/other/"));
        AssertRejected(StoreError.TenantRoleManaged, () => machine.GrantPrefix("store:tenant:shop", "/other/"));
        AssertRejected(StoreError.TenantsRequireAuth, () => machine.RunAs("root", new() { AuthDisable = new() }));
        AssertRejected(StoreError.PermissionDenied, () =>
            machine.RunAs("shop", new() { Trim = new() { Revision = 1 } })
        );
    }

    [Fact]
    public void A_user_with_access_to_all_keys_reaches_no_tenant()
    {
        machine.Create("shop");
        machine.PutAs("shop", "a");
        machine.RunAs(
            "root",
            new()
            {
                UserAdd = new() { Name = "app", NoPassword = true },
            }
        );
        Grant("app", AuthView.ReadWrite);
        machine.PutAs("app", "a");
        Assert.Equal(StoreError.None, machine.DeleteAs("app", "\0", "\0"));
        Assert.Equal((0, 1), (machine.RangeAs("app").Count, machine.RangeAs("shop").Count));
        var stored = new Command { Put = new() { Key = machine.Tenant("shop").Keyspace.ToStored(Machine.Text("a")) } };
        Assert.Equal(StoreError.PermissionDenied, machine.As("app", stored));

        EnableRoleTenants();
        machine.AddPrefixRole("blog", "/blog/");
        Assert.Equal(StoreError.PermissionDenied, machine.DeleteAs("app", "\0", "\0"));
        Assert.Equal(StoreError.None, machine.DeleteAs("app", "/blog0", "\0"));
    }

    [Fact]
    public void Managing_one_tenant_does_not_fail_a_request_of_another_that_is_in_flight()
    {
        machine.Create("shop");
        var put = new Command
        {
            Username = "shop",
            AuthRevision = machine.View.Auth.Revision,
            Put = new() { Key = machine.Tenant("shop").Keyspace.ToStored(Machine.Text("a")) },
        };
        machine.Create("blog");
        Assert.Equal(StoreError.None, machine.Run(put).Error);
        machine.Manage(
            new()
            {
                Begin = new()
                {
                    Name = "shop",
                    State = Protocol.Tenants.TenantState.Deleting,
                    WithData = true,
                },
            }
        );
        Assert.Equal(StoreError.TenantUnavailable, machine.Run(put).Error);
    }

    StoreError Grant(string user, string role) =>
        machine.RunAs(
            "root",
            new()
            {
                UserGrantRole = new() { User = user, Role = role },
            }
        );

    void AssertRejected(StoreError expected, Func<StoreError> change)
    {
        var before = machine.View.StateHash;
        Assert.Equal(expected, change());
        Assert.Equal(before, machine.View.StateHash);
    }
}
