using Store.Raft.Hosting;
using Store.Raft.Log;

namespace Store.Raft.Consensus;

/// <content>
/// Provides allocation-free access to the state that the host reads in every loop iteration. <see cref="Status"/>
/// returns the full state but allocates.
/// </content>
public sealed partial class RaftNode
{
    public RaftRole Role => role.Kind;

    public NodeId Leader => role.LeaderId;

    public Term CurrentTerm => Term;

    public LogIndex CommitIndex => Commit;

    public LogIndex LastIndex => Log.LastIndex;

    public LogEnd LogEnd => new(Log.LastTerm, Log.LastIndex);
}
