using Store.Protocol.Replication;

namespace Store.State.Links;

/// <summary>
/// The versions of the protocol between clusters. Two clusters use the highest version that both support. Ranks are
/// exchanged regardless of the version, so that incompatible sites still agree on the primary.
/// </summary>
public static class LinkProtocol
{
    public const uint Min = 1;
    public const uint Max = 1;

    public static uint Negotiate(SourceInfo other) => Math.Min(Max, other.MaxProtocol);

    /// <summary>Returns a problem if the other cluster has no version in common with this member.</summary>
    public static Problem? Check(SourceInfo other) =>
        Negotiate(other) >= Math.Max(Min, other.MinProtocol)
            ? null
            : Problems.Of(
                ProblemReason.IncompatibleVersion,
                $"the other cluster supports replication protocols {other.MinProtocol} to {other.MaxProtocol}, and this"
                    + $" one {Min} to {Max}; upgrade {(other.MaxProtocol < Min ? "the other" : "this")} cluster"
            );
}
