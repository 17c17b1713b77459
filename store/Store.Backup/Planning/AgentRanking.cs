using Store.Backup.Members;

namespace Store.Backup.Planning;

/// <summary>
/// Ranks the backup agents without any coordination between them. The agents of followers rank first, in order of
/// member ID, and the leader's agent ranks last. The first agent is active and takes the backups. If two agents are
/// active at once, one of them finds its slot taken, or they store the same changes twice, which is harmless.
/// </summary>
public static class AgentRanking
{
    /// <summary>
    /// How long a backup may be overdue before the next agent in the ranking takes over. An agent can be down while its
    /// member is healthy.
    /// </summary>
    public static readonly TimeSpan TakeoverDelay = TimeSpan.FromSeconds(15);

    /// <summary>
    /// The takeover delay for full backups, which take longer to appear at the backup target. It does not apply to one
    /// that replaces a history, because no write is backed up until that one starts.
    /// </summary>
    public static readonly TimeSpan FullTakeoverDelay = TimeSpan.FromMinutes(2);

    /// <summary>Returns the IDs of the members whose agents can take backups, in rank order.</summary>
    /// <param name="members">The members that responded.</param>
    public static IReadOnlyList<ulong> Order(IEnumerable<MemberStatus> members) =>
        [
            .. members
                .Where(member => member is { HasLeader: true, IsLearner: false })
                .OrderBy(member => (member.IsLeader, member.MemberId))
                .Select(member => member.MemberId),
        ];

    /// <summary>
    /// Returns the number of members that rank ahead of the given member, or <c>null</c> if that member's agent cannot
    /// take backups.
    /// </summary>
    public static int? RankOf(ulong self, IReadOnlyList<ulong> order) =>
        order.ToList().IndexOf(self) is >= 0 and var rank ? rank : null;

    /// <summary>Describes the agent's role for the log, including why a standby agent takes no backups.</summary>
    public static string Describe(int? rank, IReadOnlyList<ulong> order) =>
        rank switch
        {
            null => "inactive: the member has no leader or is a learner",
            0 => "active",
            var place => $"standby: the agent of member {order[0]:x} is active; this agent takes over when a backup is"
                + $" {place * TakeoverDelay.TotalSeconds} s overdue",
        };

    /// <summary>Returns whether this agent should take the next backup.</summary>
    /// <param name="rank">The result of <see cref="RankOf"/>.</param>
    /// <param name="overdueFor">How long the backup has been due, or <c>null</c> if no backup is due.</param>
    public static bool ShouldTakeBackup(int? rank, TimeSpan? overdueFor, NextBackup next) =>
        rank is { } place
        && (
            place == 0
            || overdueFor
                >= place * (next is NextBackup.Full { StartsHistory: false } ? FullTakeoverDelay : TakeoverDelay)
        );
}
