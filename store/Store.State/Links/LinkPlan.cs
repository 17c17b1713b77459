using Store.Protocol.Replication;

namespace Store.State.Links;

/// <summary>What a link worker does after it has contacted its source or the other sites.</summary>
public enum LinkAction
{
    /// <summary>Changes nothing, and repeats the contact later.</summary>
    Wait,

    /// <summary>Discards the data, and copies the source.</summary>
    Copy,

    /// <summary>Copies the source next to the data.</summary>
    Stage,
    Follow,

    /// <summary>Compares all keys first, because the checksum of the latest revision is not available.</summary>
    VerifyAndFollow,

    /// <summary>Takes over the source's epochs.</summary>
    Adopt,

    /// <summary>Records the plan's problem until an administrator acts.</summary>
    Diverge,

    /// <summary>Promotes a waiting cluster, because no other site is or can become the primary.</summary>
    EndWait,
}

public readonly record struct LinkPlan(LinkAction Action, Problem? Problem = null)
{
    public static implicit operator LinkPlan(LinkAction action) => new(action);

    public static implicit operator LinkPlan(Problem problem) => new(LinkAction.Wait, problem);
}
