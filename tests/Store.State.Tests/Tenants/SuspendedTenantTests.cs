using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Protocol.Tenants;
using Store.State.Links;
using Xunit;
using static Store.State.StoreError;

namespace Store.State.Tests;

public sealed class SuspendedTenantTests
{
    readonly Machine machine = TenantSteps.Start();

    public SuspendedTenantTests()
    {
        machine.Manage(new() { Configure = new() { RoleTenants = true } });
        machine.Create("shop");
        machine.Create("blog");
        machine.AddPrefixRole("team", "/team/");
    }

    [Theory]
    [InlineData("shop")]
    [InlineData("team")]
    public void Only_the_commands_of_the_tenant_are_rejected_even_if_they_were_proposed_earlier(string name)
    {
        var put = new PutRequest { Key = machine.Tenant(name).Keyspace.ToStored(Machine.Text("/team/a")) };
        var proposed = new Command
        {
            Username = name,
            AuthRevision = machine.View.Auth.Revision,
            Put = put,
        };

        Suspend(name);

        Assert.Equal(TenantSuspended, machine.Run(proposed).Error);
        Assert.Equal(TenantSuspended, machine.GrantAs(name, 1));
        Assert.Equal(TenantSuspended, machine.CompactAs(name));
        Assert.Equal(None, machine.PutAs("blog", "a"));
        Assert.Equal(None, machine.As("root", new() { Put = put }));
        machine.Update(new() { Name = name, Suspended = false });
        Assert.Equal(None, machine.PutAs(name, "/team/a"));
    }

    [Fact]
    public void A_lease_does_not_expire_and_starts_over_once_when_its_tenant_is_resumed()
    {
        machine.GrantAs("shop", 7);
        var id = machine.Tenant("shop").Keyspace.Lease(7);
        var checkpoint = new LeaseCheckpoint { ID = id, RemainingTTL = 1 };
        machine.Run(new() { LeaseCheckpoint = new() { Checkpoints = { checkpoint } } });
        var resume = new TenantUpdateRequest { Name = "shop", Suspended = false };
        var command = new Command { Tenant = new() { Update = resume } };

        Suspend("shop");

        Assert.Equal(TenantSuspended, machine.Revoke(id).Error);
        Assert.Equal(id, Assert.Single(machine.Run(command).Started!).Id.Value);
        Assert.Equal(0, machine.State.FindLease(new(id))!.RemainingSeconds);
        Assert.Null(machine.Run(command).Started);
        Assert.Equal(None, machine.Revoke(id).Error);
    }

    [Fact]
    public void A_suspension_survives_updates_restores_restarts_snapshots_and_replication()
    {
        Suspend("shop");

        Assert.Equal(None, machine.Update(new() { Name = "shop", Owner = "provider" }));
        Assert.Equal(None, machine.BeginOperation("shop", TenantState.Restoring));
        Assert.Equal(TenantSuspended, machine.View.KeyspaceStateOf(machine.Tenant("shop").Id).Leases);
        Assert.Equal(None, machine.EndOperation("shop"));
        machine.Reopen();

        Assert.Equal(TenantSuspended, machine.PutAs("shop", "a"));
        Assert.Equal(TenantSuspended, machine.Restored().PutAs("shop", "a"));
        Assert.True(AuthStates.TryRead(AuthStates.Of(machine.View.Auth))!.Tenants.Find("shop")!.IsSuspended);
    }

    [Fact]
    public void A_suspended_role_tenant_can_be_deleted_but_cannot_become_an_ordinary_role()
    {
        machine.GrantAs("team", 7);
        machine.PutAs("team", "/team/a", lease: 7);
        Suspend("team");

        Assert.Equal(TenantSuspended, machine.Manage(new() { Configure = new() { RoleTenants = false } }));
        Assert.Equal(TenantSuspended, machine.As("root", new() { RoleDelete = new() { Role = "team" } }));
        Assert.Equal(None, machine.DeleteTenant("team"));
    }

    [Fact]
    public void The_owner_and_the_administrator_suspend_a_tenant_independently()
    {
        machine.Update(new() { Name = "shop", SuspendedByOwner = true });
        Assert.Equal(TenantSuspended, machine.PutAs("shop", "a"));
        Suspend("shop");
        machine.Update(new() { Name = "shop", SuspendedByOwner = false });
        Assert.Equal(TenantSuspended, machine.PutAs("shop", "a"));
    }

    void Suspend(string name) => Assert.Equal(None, machine.Update(new() { Name = name, Suspended = true }));
}
