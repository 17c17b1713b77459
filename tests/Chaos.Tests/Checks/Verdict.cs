namespace Chaos.Tests;

/// <summary>The result of all checks of a history.</summary>
/// <param name="Violations">The first violation of each guarantee, earliest first.</param>
/// <param name="Responses">The number of successful reads and writes of keys.</param>
/// <param name="Compared">How many of them were compared with the model. The others are outside all journals.</param>
sealed record Verdict(IReadOnlyList<Violation> Violations, int Responses, int Compared, int Restores)
{
    public static Verdict Of(History history, Product product = Product.Store)
    {
        var sightings = new Sightings(history.CallsAndWatchResponses);
        var replays = history.Journals.Select(journal => new Replay(journal, history, sightings)).ToList();
        var compactions = new CompactionCheck(history);
        var restores = new RestoreCheck(history, replays, new(history, sightings));
        List<Violation?> found =
        [
            .. history.Failures,
            .. replays.Select(replay => replay.Violation),
            .. OrderCheck.CheckRealTime(history, sightings),
            .. OrderCheck.CheckMembers(history, product),
            .. OrderCheck.CheckUniqueRevisions(history),
            .. LeaseCheck.Check(history, replays, sightings, product),
            .. history.Watches.Select(new WatchCheck(replays, compactions).Check),
            .. history.CallsAndWatchResponses.Select(compactions.Check),
            .. history.Calls.Select(new PermissionCheck(history).Check),
            .. restores.CheckBackups(),
            .. restores.CheckStates(),
            .. restores.CheckRepeatedRestores(),
            .. restores.CheckTenants(),
        ];
        return new(
            [.. found.OfType<Violation>().OrderBy(each => each.Time).DistinctBy(each => each.Guarantee)],
            history.Calls.Count(call =>
                call.Response is RangeResponse or PutResponse or DeleteRangeResponse or TxnResponse
            ),
            replays.Sum(replay => replay.Compared),
            restores.Compared
        );
    }
}
