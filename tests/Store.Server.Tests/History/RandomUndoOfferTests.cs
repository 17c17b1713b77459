using Xunit;

namespace Store.Server.Tests;

/// <summary>
/// Makes random edits, deletions, compactions and gaps. Each undo that the console offers must be the one that the
/// commands offer, and must restore exactly the version that it names.
/// </summary>
[Tier2]
[AlsoInSoak(Shard.History)]
public sealed class RandomUndoOfferTests
{
    [Fact]
    public async Task On_a_member()
    {
        await using var member = await MemberProcess.StartSingleAsync();
        await RunAsync(member, shadow: null, Seeds.For(fixedCount: 2, newCount: 1, soakCount: 40));
    }

    [Fact]
    [Soak(Shard.History)]
    public async Task On_a_shadow()
    {
        await using var shadow = await LoopbackShadow.CreateAsync();
        await shadow.StartAsync();
        await RunAsync(shadow.Member, shadow, Seeds.For(fixedCount: 1, newCount: 0, soakCount: 4));
    }

    static async Task RunAsync(MemberProcess member, LoopbackShadow? shadow, IEnumerable<int> seeds)
    {
        await using var console = await ConsoleProcess.StartAsync([$"--endpoints={member.ClientUrl}"]);
        await console.OpenSessionAsync();
        var (edits, deletions) = (0, 0);
        foreach (var seed in seeds)
        {
            TestContext.Current.TestOutputHelper?.WriteLine($"{Seeds.Variable}={seed}");
            var history = new RandomHistory(seed, member, shadow);
            var offers = new UndoOffers(history, member, console);
            await history.StartAsync();
            for (var round = 0; round < 2; round++)
            {
                await history.ChangeAsync(steps: 8);
                await (round == 0 ? history.CompactAsync() : history.LoseHistoryAsync());
                await history.ChangeAsync(steps: 12);
                edits += await offers.CheckEditsAsync();
                deletions += await offers.CheckDeletionsAsync();
            }
        }
        Assert.True(
            (edits > 0 && deletions > 0) || Seeds.AreChosen,
            $"{edits} edits and {deletions} deletions were offered"
        );
    }
}
