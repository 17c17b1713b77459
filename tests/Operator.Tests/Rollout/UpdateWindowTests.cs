using Operator.Api;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Status;
using Xunit;

namespace Operator.Tests;

/// <summary>World.Now is Monday, 2026-11-23 10:00 UTC.</summary>
public sealed class UpdateWindowTests
{
    [Theory]
    [InlineData("0 9 * * *", "UTC", 7200, null)]
    [InlineData("0 9 * * *", "UTC", 3599, "2026-11-24 09:00:00Z")]
    [InlineData("0 11 * * *", "Europe/Berlin", 3600, null)]
    [InlineData("0 2 * * 6", "UTC", 7200, "2026-11-28 02:00:00Z")]
    public void A_member_is_restarted_only_while_an_update_window_is_open(
        string schedule,
        string zone,
        int seconds,
        string? next
    )
    {
        var world = Outdated(schedule, zone, seconds);
        var plan = world.Plan();
        if (next is null)
        {
            Assert.NotNull(plan.Step);
            return;
        }

        Assert.Null(plan.Step);
        var blocked = Assert.Single(plan.Blocked);
        Assert.Equal(Reason.OutsideUpdateWindow, blocked.Reason);
        Assert.Contains(next, blocked.Message, StringComparison.Ordinal);
        var diagnosis = Planner.Diagnose(world.View());
        var status = StatusReport.Build(diagnosis, plan, error: null);
        Assert.Equal("True", status.Conditions!.Single(one => one.Type == "Ready").Status);
        Assert.Equal("OutsideUpdateWindow", status.Conditions!.Single(one => one.Type == "UpdatePending").Reason);
    }

    [Fact]
    public void Healing_does_not_wait_for_an_update_window()
    {
        var world = Outdated("0 2 * * 6", "UTC", 7200);
        world.Member(2, member => member.LoseDisk());
        Assert.NotNull(world.Plan().Step);
    }

    [Theory]
    [InlineData("0 25 * * *", "UTC", "spec.update.windows[0].schedule")]
    [InlineData("0 2 * * *", "Mars/Base", "spec.update.windows[0].timeZone")]
    public void An_update_window_that_can_never_open_is_rejected(string schedule, string zone, string field) =>
        Assert.StartsWith(
            field,
            SpecValidation.Check(Planner.Features, Outdated(schedule, zone, 60).Cluster()),
            StringComparison.Ordinal
        );

    static World Outdated(string schedule, string zone, int seconds)
    {
        var world = new World()
            .Bootstrapped(3)
            .Spec(spec =>
                spec with
                {
                    Update = spec.Update with
                    {
                        Windows =
                        [
                            new UpdateWindowSpec
                            {
                                Schedule = schedule,
                                TimeZone = zone,
                                DurationSeconds = seconds,
                            },
                        ],
                    },
                }
            );
        for (var number = 1; number <= 3; number++)
            world.Member(number, member => member.PodImage = "localhost/store:old");
        return world;
    }
}
