using Store.Node.Bootstrap;
using Store.Raft;
using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Membership;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Tests the entries that --force-new-cluster appends to the log.</summary>
public class ForcedNewClusterTests
{
    static readonly NodeId One = new(1),
        Two = new(2),
        Three = new(3);

    [Fact]
    public void All_other_members_are_removed_by_committed_entries_in_a_new_term()
    {
        var start = Start([One, Two, Three], [], Entry(4), Entry(5));
        var forced = ForcedNewCluster.Entries(start, Two, new())!;
        Assert.Equal(["Recovery", "Remove 1", "Remove 3"], forced.Entries.Select(Text));
        Assert.Equal([6UL, 7UL, 8UL], forced.Entries.Select(entry => entry.Index.Value));
        Assert.Equal(new HardState(new(8), NodeId.None, new(8)), forced.HardState);
        var after = ForcedNewCluster.Append(start, forced);
        Assert.Equal([4UL, 5UL, 6UL, 7UL, 8UL], after.Entries.Select(entry => entry.Index.Value));
        Assert.Equal(forced.HardState, after.HardState);
    }

    [Fact]
    public void A_learner_promotes_itself_first() =>
        Assert.Equal(
            ["Recovery", "Promote 3", "Remove 1"],
            ForcedNewCluster.Entries(Start([One], [Three]), Three, new())!.Entries.Select(Text)
        );

    [Fact]
    public void Unapplied_configuration_changes_in_the_log_are_taken_into_account()
    {
        var start = Start(
            [One],
            [],
            Change(4, ConfigChangeKind.AddVoter, Two),
            Change(5, ConfigChangeKind.AddLearner, Three),
            Change(6, ConfigChangeKind.Remove, Two)
        );
        Assert.Equal(["Recovery", "Remove 3"], ForcedNewCluster.Entries(start, One, new())!.Entries.Select(Text));
    }

    [Fact]
    public void No_entries_are_added_if_the_member_is_already_the_only_member() =>
        Assert.Null(ForcedNewCluster.Entries(Start([One], []), One, new()));

    [Fact]
    public void A_node_that_is_not_a_member_is_rejected() =>
        Assert.Throws<BootException>(() => ForcedNewCluster.Entries(Start([One, Two], []), Three, new()));

    /// <summary>
    /// Creates a Raft state in which the log starts after index 3, the applied index is 3 and the current term is 7.
    /// </summary>
    static RaftStart Start(NodeId[] voters, NodeId[] learners, params Entry[] entries)
    {
        var config = new MembershipConfig([.. voters], [.. learners]);
        return new(new(new(7), Two, new(4)), new(new(3), new(2), config), entries, new(3), config);
    }

    static Entry Entry(ulong index) => new(new(7), new(index), EntryKind.Normal, new byte[] { 1 });

    static Entry Change(ulong index, ConfigChangeKind kind, NodeId id) =>
        new(new(7), new(index), EntryKind.ConfigChange, new ConfigChange(kind, id, default).Encode());

    static string Text(Entry entry)
    {
        if (entry.Kind == EntryKind.Normal)
            return $"{Protocol.Replicated.Command.Parser.ParseFrom(entry.Data.Span).OperationCase}";
        var change = ConfigChange.Decode(entry.Data);
        return $"{change.Kind} {change.Node.Value}";
    }
}
