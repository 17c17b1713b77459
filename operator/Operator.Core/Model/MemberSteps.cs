namespace Operator.Core;

public abstract partial record Step
{
    /// <summary>A change that members agree on. They refuse it while it would cost the quorum.</summary>
    public abstract record MemberChange : Step
    {
        private protected MemberChange() { }
    }

    public sealed record AddLearner(MemberName Member, string PeerUrl) : MemberChange;

    public sealed record Promote(MemberName Member, ulong Id) : MemberChange;

    public sealed record MoveLeader(MemberName From, MemberName To, ulong ToId) : MemberChange;

    public sealed record RemoveMember(MemberName Member, ulong Id) : MemberChange;
}
