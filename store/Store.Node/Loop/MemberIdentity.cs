using Store.Protocol.Etcdserverpb;
using Store.Raft;
using Store.Raft.Hosting;
using Store.State.Mvcc;

namespace Store.Node.Loop;

/// <summary>The cluster and member IDs that every response header carries.</summary>
public sealed record MemberIdentity(ulong ClusterId, NodeId MemberId, string Name)
{
    public ResponseHeader Header(Revision revision, RaftStatus raft)
    {
        var header = new ResponseHeader { Revision = revision.Value };
        Stamp(header, raft);
        return header;
    }

    /// <summary>
    /// Adds the cluster ID, member ID, term and leader to a response header. Applying a log entry sets only the
    /// revision in the header.
    /// </summary>
    public void Stamp(ResponseHeader header, RaftStatus raft)
    {
        header.ClusterId = ClusterId;
        header.MemberId = MemberId.Value;
        header.RaftTerm = raft.Term.Value;
        header.LeaderId = raft.Leader.Value;
    }
}
