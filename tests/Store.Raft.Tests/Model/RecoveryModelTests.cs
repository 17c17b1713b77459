namespace Store.Raft.Tests;

/// <summary>
/// Checks recovery.pml with Spin. The model defines the default bounds: three voters, four terms, one entry per term,
/// two campaigns, one log loss and no restart.
/// </summary>
[Tier2]
public sealed class RecoveryModelTests(ITestOutputHelper output)
{
    const string OneLeaderPerTerm = nameof(OneLeaderPerTerm);
    const string LeaderCompleteness = nameof(LeaderCompleteness);

    [Theory]
    [InlineData("TERMS=6 LOSSES=2 RESTARTS=1")]
    [InlineData("VOTERS=5 CAMPAIGNS=0 LOSSES=2 RESTARTS=1")]
    public Task Recovery_is_safe(string bounds) => AssertSafeAsync(bounds);

    [Theory]
    [Soak(Shard.Models)]
    [InlineData("TERMS=6 CAMPAIGNS=3 LOSSES=2 RESTARTS=1")]
    [InlineData("TERMS=8 LOSSES=3")]
    [InlineData("TERMS=5 ENTRIES_PER_TERM=2 RESTARTS=1")]
    [InlineData("VOTERS=5")]
    [InlineData("VOTERS=5 TERMS=2 CAMPAIGNS=3")]
    [InlineData("VOTERS=5 TERMS=5 CAMPAIGNS=1 LOSSES=2")]
    public Task Recovery_is_safe_within_larger_bounds(string bounds) => AssertSafeAsync(bounds);

    /// <summary>Each case stays within bounds for which the complete protocol is checked above.</summary>
    [Theory]
    [Soak(Shard.Models)]
    [InlineData("NO_FENCE_MARGIN TERMS=1", OneLeaderPerTerm)]
    [InlineData("NO_SECOND_FENCE_INCREMENT VOTERS=5 TERMS=1", OneLeaderPerTerm)]
    [InlineData("NO_PRE_VOTE_TERM VOTERS=5 TERMS=2 CAMPAIGNS=3", OneLeaderPerTerm)]
    [InlineData("NO_SILENCE_IN_ROUNDS TERMS=1", OneLeaderPerTerm)]
    [InlineData("NO_DURABLE_MARKER TERMS=1 RESTARTS=1", OneLeaderPerTerm)]
    [InlineData("NO_RECOVERY_QUORUM", LeaderCompleteness)]
    [InlineData("NO_RESPONSE_BAN TERMS=3 LOSSES=2", LeaderCompleteness)]
    [InlineData("NO_NONCE TERMS=5 LOSSES=2", LeaderCompleteness)]
    [InlineData("NO_FLOOR_IN_VOTES", LeaderCompleteness)]
    [InlineData("NO_CAMPAIGN_BAN", LeaderCompleteness)]
    [InlineData("NO_CATCH_UP", LeaderCompleteness)]
    public async Task Removing_a_rule_violates_safety(string definitions, string property) =>
        Assert.Equal(property, await FindViolationAsync(definitions, optimize: false));

    /// <summary>Two leaders need four log losses, which is beyond the model. RecoveryTests has that case.</summary>
    [Fact]
    [Soak(Shard.Models)]
    public async Task A_member_recovers_into_an_earlier_term_if_a_recovery_skips_terms() =>
        Assert.Equal(
            "TermIsRestored",
            await FindViolationAsync(
                "CHECK_FENCE NO_CONSECUTIVE_TERMS VOTERS=5 CAMPAIGNS=0 LOSSES=2 RESTARTS=1",
                optimize: false
            )
        );

    /// <summary>This counterexample needs a much longer search than the others.</summary>
    [Fact]
    [Soak(Shard.Models)]
    public async Task A_committed_entry_is_lost_unless_responders_enter_the_fence_term() =>
        Assert.Equal(LeaderCompleteness, await FindViolationAsync("NO_FENCING VOTERS=5", optimize: true));

    [Theory]
    [Soak(Shard.Models)]
    [InlineData("REACH_RECOVERED_HELPS")]
    [InlineData("REACH_SECOND_RECOVERY TERMS=5 CAMPAIGNS=1 LOSSES=2")]
    [InlineData("REACH_LATE_VOTE")]
    [InlineData("REACH_LATE_ACKNOWLEDGMENT")]
    public async Task The_model_reaches_completed_recoveries_and_late_responses(string definitions) =>
        Assert.Equal("Reached", await FindViolationAsync(definitions, optimize: false));

    /// <summary>
    /// Also checks the claim about the fence term. The other cases omit it, so that a removed rule must violate one of
    /// Raft's own properties.
    /// </summary>
    async Task AssertSafeAsync(string bounds) =>
        Assert.Null(await FindViolationAsync($"CHECK_FENCE {bounds}", optimize: true));

    async Task<string?> FindViolationAsync(string definitions, bool optimize)
    {
        var model = Repository.At("tests", "Store.Raft.Tests", "Model", "recovery.pml");
        var result = await Spin.CheckAsync(model, definitions.Split(' '), optimize);
        output.WriteLine(result.Report);
        return result.Violation;
    }
}
