using Operator.Api;
using Operator.Core.Bootstrap;
using Operator.Core.Model;

namespace Operator.Core.Restore;

/// <summary>Tracks how far the cluster's revision has advanced, so that a restore never reuses a revision.</summary>
/// <remarks>
/// A restore is needed most when no member responds. The status therefore keeps a high-water mark, and the PVCs keep a
/// copy of it, because the status is lost when the StoreCluster is recreated.
/// </remarks>
static class RevisionHighWater
{
    /// <summary>
    /// The mark is rounded down to a multiple of this value, so that it is rarely written. The revision bump of a
    /// restore is ten times as large, which covers the rounding.
    /// </summary>
    const long Granularity = RestoreContainer.RevisionBump / 10;

    /// <summary>Returns the value of <see cref="JournalStatus.RevisionHighWater"/> after this observation.</summary>
    public static long? Next(Diagnosis diagnosis)
    {
        // The mark never decreases, so a member that is the only one to respond must not be able to raise it.
        var reached = Median.Of(
            diagnosis.Members.Where(member => !member.Learner).Select(member => member.Report?.Revision ?? 0)
        );
        var mark = Math.Max(reached, Recorded(diagnosis.View)) / Granularity * Granularity;
        return mark > 0 ? mark : null;
    }

    /// <summary>
    /// Returns the highest revision among the voters' median, the backups and the high-water mark. The actual revision
    /// may be higher, because some members lag and writes continue until the last member stops. Adding
    /// <see cref="RestoreContainer.RevisionBump"/> allows for that difference.
    /// </summary>
    public static long Highest(ClusterView view) =>
        new[]
        {
            Median.Of(view.Reports.Values.Where(report => !report.Learner).Select(report => report.Revision)),
            view.Status.Backup?.RecoverableRevision ?? 0,
            Recorded(view),
        }.Max();

    /// <summary>
    /// Returns the highest revision that the status, the PVCs or the previous restore have recorded.
    /// </summary>
    static long Recorded(ClusterView view) =>
        view.Claims.Select(claim => VolumeIdentity.Of(claim)?.RevisionHighWater)
            .Append(view.Status.RevisionHighWater)
            .Append(view.Status.RevisionFloor)
            .Append(view.Status.InPlaceRestore?.AboveRevision + RestoreContainer.RevisionBump)
            .Max()
        ?? 0;
}
