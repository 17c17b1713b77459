using Store.Protocol.Etcdserverpb;
using Store.Raft;
using Store.State;

namespace Store.Node.Replication;

/// <summary>The cluster and member IDs that every response header carries.</summary>
public sealed record MemberIdentity(ulong ClusterId, NodeId MemberId, string Name)
{
    public ResponseHeader Header(Revision revision, RaftStatus raft)
    {
        var header = new ResponseHeader { Revision = revision.Value };
        Stamp(header, raft);
        return header;
    }

    /// <summary>Completes the header of an answer that came out of the log, which knows its revision alone.</summary>
    public void Stamp(ResponseHeader header, RaftStatus raft)
    {
        header.ClusterId = ClusterId;
        header.MemberId = MemberId.Value;
        header.RaftTerm = raft.Term.Value;
        header.LeaderId = raft.Leader.Value;
    }
}
