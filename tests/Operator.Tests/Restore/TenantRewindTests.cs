using k8s.Models;
using Operator.Api;
using Xunit;
using static Operator.Tests.TenantWorld;

namespace Operator.Tests;

/// <summary>Restores a tenant in the simulation.</summary>
public sealed class TenantRewindTests
{
    /// <summary>The writes after a confirmation are the status, the start request, and the status again.</summary>
    const int Writes = 3;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_restore_starts_exactly_once_after_a_crash_at_any_write_and_changes_nothing_else(bool before)
    {
        using var world = new TenantWorld(Allowing);
        world.Apply(Spec);
        world.RunUntilReady();
        for (var write = 0; write < Writes; write++)
        {
            var name = $"undo{write}";
            var spec = new StoreRestoreSpec
            {
                TenantRef = new() { Name = Name },
                Time = "2020-01-01T01:00:00.5+01:00",
            };
            world.Create(
                new StoreRestore
                {
                    Metadata = new() { Name = name, NamespaceProperty = Namespace },
                    Spec = spec,
                }
            );
            var planned = RunUntil(world, name, StoreRestoreStatus.AwaitingConfirmation);
            Assert.Equal(3, planned.Status!.Tenant!.PlannedKeys);

            world.Simulation.Writes.CrashAt = (world.Simulation.Writes.Writes.Count + write, before);
            world.Edit("storerestores", new(Namespace, name), item =>
                item["spec"]!["confirm"] = planned.Status.Confirmation
            );
            var writes = world.WritesDuring(() => RunUntil(world, name, StoreRestoreStatus.Succeeded));

            var request = Assert.Single(world.Users.Tenants.Restores.Skip(write));
            Assert.Equal(
                (StoreName, planned.Uid(), 1_577_836_800_500),
                (request.Name, request.Token, request.To.TimeMs)
            );
            Assert.All(writes, written => Assert.Matches("restores/|TenantRestore|Authenticate|/status$", written));
        }

        Assert.Equal(Writes, world.Simulation.Crashes);
    }

    static StoreRestore RunUntil(TenantWorld world, string name, string phase)
    {
        world.RunUntil(() => world.Get<StoreRestore>(name)!.Status?.Phase == phase);
        return world.Get<StoreRestore>(name)!;
    }
}
