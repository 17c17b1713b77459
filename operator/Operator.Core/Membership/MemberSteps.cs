using Operator.Core.Model;

namespace Operator.Core.Membership;

/// <summary>
/// A membership change that requires consensus. The store rejects a change that would cause a quorum loss.
/// </summary>
public closed record MemberChange(string Description) : Step(Description);

public sealed record AddLearner(MemberName Member, string PeerUrl) : MemberChange($"adding {Member} as a learner");

public sealed record PromoteLearner(MemberName Member, ulong Id) : MemberChange($"promoting {Member}");

public sealed record MoveLeader(MemberName From, MemberName To, ulong ToId)
    : MemberChange($"transferring leadership from {From} to {To}");

public sealed record RemoveMember(MemberName Member, ulong Id) : MemberChange($"removing {Member}");
