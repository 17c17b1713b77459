using Store.Raft;

namespace Store.Server;

static class RecoveryStatus
{
    extension(RaftStatus status)
    {
        /// <summary>For logs, health checks and the status response; null unless the member is recovering.</summary>
        public string? RecoveryText =>
            status.Recovery switch
            {
                RecoveryPhase.WaitingForQuorum =>
                    "this member has lost log entries and is waiting for a quorum of intact members",
                RecoveryPhase.CatchingUp => "this member has lost log entries and is catching up with the leader",
                _ => null,
            };
    }
}
