using Store.Protocol.Replication;
using Store.State.Mvcc;

namespace Store.State.Links;

/// <summary>Creates the problems that several checks report.</summary>
public static class Problems
{
    public static Problem Of(ProblemReason reason, string message) => new() { Reason = reason, Message = message };

    /// <summary>Returns a problem if the digests of a target and its source differ.</summary>
    public static Problem? Compare(ContentDigest own, ContentDigest source, long revision) =>
        (own.Keys, own.Hash) == (source.Keys, source.Hash) ? null : HashMismatch(revision);

    /// <summary>A hash does not show where the difference begins, so no revision is known to be common.</summary>
    internal static Problem HashMismatch(long revision) =>
        new()
        {
            Reason = ProblemReason.HashMismatch,
            Message =
                $"the data differs from the source's at revision {revision}, and either may be wrong; save a"
                + " snapshot of both before you copy the source again",
            CommonRevision = Revision.Initial.Value,
        };

    internal static Problem OverQuota(long bytes, long available) =>
        Of(
            ProblemReason.InsufficientQuota,
            $"the data needs {MiB(bytes)}, but this cluster has room for only {MiB(available)}; raise"
                + $" --quota-backend-bytes of every member by more than {MiB(bytes - available)}"
        );

    internal static string MiB(long bytes) => FormattableString.Invariant($"{bytes / (double)(1 << 20):0.0} MiB");
}
