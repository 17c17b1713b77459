using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Xunit;
using static Operator.Tests.TenantWorld;

namespace Operator.Tests;

public sealed class TenantSuspensionTests
{
    [Fact]
    public void The_field_suspends_and_resumes_the_tenant()
    {
        using var world = new TenantWorld(Allowing);
        world.Apply(Spec with { Suspend = true });
        world.RunUntil(Reason.Suspended);
        Assert.True(world.Stored.SuspendedByOwner);
        Assert.True(world.Tenant.Status!.Suspended);
        Assert.Equal("True", Assert.Single(world.Tenant.Status.Conditions!).Status);

        world.Apply(Spec);
        world.RunUntilReady();
        Assert.False(world.Stored.SuspendedByOwner);
        Assert.Null(world.Tenant.Status.Suspended);
    }

    [Fact]
    [Tier2]
    public void The_field_cannot_lift_the_suspension_of_an_administrator()
    {
        using var world = new TenantWorld(Allowing);
        world.Apply(Spec);
        world.RunUntilReady();

        world.Stored.Suspended = true;
        world.Apply(Spec with { Suspend = false, Quota = new("100Mi") });
        world.RunUntil(Reason.Suspended);

        Assert.Equal((true, 100L << 20), (world.Stored.Suspended, world.Stored.Limits.QuotaBytes));
        Assert.Equal("False", world.Condition(ConditionTypes.Ready)?.Status);
    }

    [Fact]
    [Tier2]
    public void A_conflicting_Secret_does_not_prevent_a_suspension()
    {
        using var world = new TenantWorld(Allowing);
        world.Apply(Spec);
        world.RunUntilReady();
        world.Delete("secrets", "etcd");
        world.Create(
            new V1Secret
            {
                Metadata = new() { Name = "etcd", NamespaceProperty = Namespace },
            }
        );

        world.Apply(Spec with { Suspend = true });
        world.RunUntil(Reason.ResourceConflict);

        Assert.True(world.Stored.SuspendedByOwner);
    }
}
