using Xunit;

namespace Store.State.Tests;

/// <summary>
/// Checks roles.pml with Spin. The model defines the default bounds: two clusters, two writes, one switchover attempt
/// and one fault. See store/docs/design/sites.md.
/// </summary>
[Tier2]
public sealed class RolesModelTests(ITestOutputHelper output)
{
    const string OneClusterServes = nameof(OneClusterServes);
    const string ContactLeavesOnePrimary = nameof(ContactLeavesOnePrimary);
    const string SwitchoverKeepsWrites = nameof(SwitchoverKeepsWrites);
    const string RevisionsAreUnique = nameof(RevisionsAreUnique);
    const string StandbyEqualsSource = nameof(StandbyEqualsSource);
    const string PrimaryIsKept = nameof(PrimaryIsKept);
    const string NoFenceRemains = nameof(NoFenceRemains);

    [Fact]
    public async Task The_protocol_is_safe() => Assert.Null(await FindViolationAsync("FAULTS=2", optimize: true));

    [Theory]
    [Soak(Shard.Models)]
    [InlineData("CLUSTERS=3")]
    [InlineData("CLUSTERS=3 FAULTS=2 ATTEMPTS=0 WRITES=1")]
    [InlineData("CLUSTERS=3 FAULTS=0 ATTEMPTS=3")]
    public async Task The_protocol_is_safe_with_three_clusters(string bounds) =>
        Assert.Null(await FindViolationAsync(bounds, optimize: true));

    /// <summary>Each case stays within bounds for which the complete protocol is checked above.</summary>
    [Theory]
    [Soak(Shard.Models)]
    [InlineData("NO_CATCH_UP FAULTS=0", SwitchoverKeepsWrites)]
    [InlineData("NO_EPOCH_IN_PULL", SwitchoverKeepsWrites)]
    [InlineData("NO_EXCLUSIVE_FENCE CLUSTERS=3 FAULTS=0 ATTEMPTS=2", OneClusterServes)]
    [InlineData("NO_FENCE_OWNER CLUSTERS=3 FAULTS=0 ATTEMPTS=2", OneClusterServes)]
    [InlineData("NO_RECORDED_CANCELLATION FAULTS=0", OneClusterServes)]
    [InlineData("NO_CANCELED_ATTEMPTS FAULTS=0", NoFenceRemains)]
    [InlineData("NO_TOTAL_ORDER FAULTS=2 ATTEMPTS=0", ContactLeavesOnePrimary)]
    [InlineData("NO_RANK_IN_REQUEST", ContactLeavesOnePrimary)]
    [InlineData("NO_WAIT_WHEN_EMPTY", OneClusterServes)]
    [InlineData("NO_WAIT_FOR_REPAIR FAULTS=2 ATTEMPTS=0", OneClusterServes)]
    [InlineData("NO_YIELDING", PrimaryIsKept)]
    [InlineData("NO_REPEATED_ROUND CLUSTERS=3 WRITES=0", PrimaryIsKept)]
    [InlineData("NO_WAIT_FOR_SWITCHOVER CLUSTERS=3 WRITES=0", PrimaryIsKept)]
    [InlineData("NO_CLOCK FAULTS=2 ATTEMPTS=0", RevisionsAreUnique)]
    [InlineData("NO_EPOCH_AFTER_RECOVERY", RevisionsAreUnique)]
    [InlineData("NO_EPOCH_AFTER_FENCED_RECOVERY", RevisionsAreUnique)]
    [InlineData("NO_ABANDONED_ATTEMPT", RevisionsAreUnique)]
    [InlineData("NO_FORK_CHECK", StandbyEqualsSource)]
    [InlineData("NO_DISTRUST_AFTER_SALVAGE", StandbyEqualsSource)]
    public async Task Removing_a_rule_violates_safety(string definitions, string property) =>
        Assert.Equal(property, await FindViolationAsync(definitions, optimize: false));

    [Theory]
    [Soak(Shard.Models)]
    [InlineData("REACH_FAILBACK")]
    [InlineData("REACH_WRITE_AFTER_REPAIR")]
    public async Task The_model_reaches_a_failback_and_a_completed_repair(string definitions) =>
        Assert.Equal("Reached", await FindViolationAsync(definitions, optimize: false));

    async Task<string?> FindViolationAsync(string definitions, bool optimize)
    {
        var model = Repository.At("tests", "Store.State.Tests", "Links", "roles.pml");
        var result = await Spin.CheckAsync(model, definitions.Split(' '), optimize);
        output.WriteLine(result.Report);
        return result.Violation;
    }
}
