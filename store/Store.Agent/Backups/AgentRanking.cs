using Store.Agent.Members;

namespace Store.Agent.Backups;

/// <summary>
/// Ranks the agents without coordination: followers by member ID, then the leader. The first one takes the backups. If
/// two do so at once, they store the same changes twice, which is harmless.
/// </summary>
public static class AgentRanking
{
    /// <summary>For how long those in front may let a backup wait before the next one takes the turn: an agent may be
    /// down while its member is well.</summary>
    public static readonly TimeSpan TakeoverDelay = TimeSpan.FromSeconds(15);

    /// <summary>A full one is not there soon after it was begun.</summary>
    public static readonly TimeSpan FullTakeoverDelay = TimeSpan.FromMinutes(2);

    /// <summary>The ids of those that can take backups.</summary>
    /// <param name="members">Those that answered.</param>
    public static IReadOnlyList<ulong> Order(IEnumerable<MemberStatus> members) =>
        [
            .. members
                .Where(member => member is { HasLeader: true, IsLearner: false })
                .OrderBy(member => (member.IsLeader, member.MemberId))
                .Select(member => member.MemberId),
        ];

    /// <summary>How many are in front of a member; null when it cannot take backups.</summary>
    public static int? RankOf(ulong self, IReadOnlyList<ulong> order) =>
        order.ToList().IndexOf(self) is >= 0 and var rank ? rank : null;

    /// <summary>For whoever looks into the log of an agent that takes none.</summary>
    public static string Describe(int? rank, IReadOnlyList<ulong> order) =>
        rank switch
        {
            null => "not this agent's: its member has no leader, or is a learner",
            0 => "this agent's",
            var place => $"that of the agent beside member {order[0]:x}; this one takes over when a backup is"
                + $" {place * TakeoverDelay.TotalSeconds} s late",
        };

    /// <param name="rank">As <see cref="RankOf"/> tells it.</param>
    /// <param name="overdueFor">For how long a backup has been due that nobody took; null while none is.</param>
    public static bool IsMine(int? rank, TimeSpan? overdueFor, NextBackup next) =>
        rank is { } place
        && (place == 0 || overdueFor >= place * (next is NextBackup.Full ? FullTakeoverDelay : TakeoverDelay));
}
