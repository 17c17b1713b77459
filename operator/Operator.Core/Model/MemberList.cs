using Operator.Api;
using Operator.Api.Schema;

namespace Operator.Core.Model;

/// <summary>The store's member list from a linearizable read.</summary>
public sealed record MemberList(string ClusterId, IReadOnlyList<ListedMember> Members)
{
    /// <summary>Seven vote, and as many more may be on their way in or out, or be strangers.</summary>
    public const int MaxMembers = Limits.MaxMembers;

    public static int Quorum(int voters) => voters / 2 + 1;

    public ListedMember? Find(MemberName name) => Members.FirstOrDefault(member => member.Name == name);

    /// <summary>Equal for lists that say the same, in whatever order.</summary>
    public string Text => $"{ClusterId} {string.Join(' ', Members.OrderBy(member => member.Id).Select(Words))}";

    static string Words(ListedMember member) =>
        $"{member.Id:x}={string.Join(',', member.PeerUrls)}{(member.Learner ? "?" : "")}{(member.Started ? "" : "-")}";
}

/// <param name="Name">Null for a member whose peer URL is none of this operator's making.</param>
/// <param name="Started">False until it has published its name: it was added, but its process has never joined.</param>
public sealed record ListedMember(
    MemberName? Name,
    ulong Id,
    IReadOnlyList<string> PeerUrls,
    bool Learner,
    bool Started
);

/// <summary>What one member says of itself; null fields of the view mean that it did not answer.</summary>
/// <param name="Leader">Id of the member that it follows; 0 when it knows of none.</param>
public sealed record MemberReport(
    ulong MemberId,
    string ClusterId,
    ulong Leader,
    bool Learner,
    string Version,
    ulong RaftIndex,
    ulong AppliedIndex,
    ulong Term
)
{
    public string Version { get; init; } = BoundedText.Of(Version, most: 64);

    /// <summary>The active alarms of the whole cluster.</summary>
    public IReadOnlyList<Alarm> Alarms { get; init; } = [];

    /// <summary>It has lost log entries, and needs a quorum of intact members to get them back.</summary>
    public bool Recovering { get; init; }

    /// <summary>Its state is unusable until it has received that of a healthy member.</summary>
    public bool Rebuilding { get; init; }

    /// <summary>Keys, revisions and leases fill their share of its memory, so it rejects new keys.</summary>
    public bool MemoryFull { get; init; }

    /// <summary>The newest revision that it has given out.</summary>
    public long Revision { get; init; }

    /// <summary>Of the last entry of its log, like <see cref="LastLogIndex"/>; 0 while it follows a leader.
    /// </summary>
    public ulong LastLogTerm { get; init; }

    public ulong LastLogIndex { get; init; }

    /// <summary>How far its log reaches, to be compared as Raft compares logs: whoever has the later term, and then the
    /// longer log, has every write that was acknowledged. Members that follow a leader are compared by what is
    /// committed.</summary>
    public (ulong Term, ulong Index, ulong Committed, ulong Applied) LogEnd =>
        (LastLogTerm, LastLogIndex, RaftIndex, AppliedIndex);

    /// <summary>When something was last written to its log; null while it follows a leader.</summary>
    public DateTime? LastWrite { get; init; }

    /// <summary>Bytes of its database on disk.</summary>
    public long DbBytes { get; init; }

    /// <summary>Bytes that count for the quota.</summary>
    public long DbInUseBytes { get; init; }

    /// <summary>Zero when there is none.</summary>
    public long QuotaBytes { get; init; }
}

/// <param name="Kind"><see cref="Reason.NoSpace"/> or <see cref="Reason.Corrupt"/>.</param>
/// <param name="MemberId">Zero if it concerns all members.</param>
public sealed record Alarm(Reason Kind, ulong MemberId);
