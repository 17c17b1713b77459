using Store.Protocol;
using Store.Protocol.Replication;
using Store.State.Views;

namespace Store.State.Links;

/// <summary>
/// Compares the feature levels of two clusters. A source sends the formats of its own level, so its target must have
/// reached that level. Ranks are exchanged regardless, so that incompatible sites still agree on the primary.
/// </summary>
public static class LinkLevels
{
    /// <summary>Returns a problem if this cluster cannot receive the data of a source.</summary>
    public static Problem? CheckSource(StateView view, SourceInfo source) =>
        source.FeatureLevel > view.Cluster.FeatureLevel
            ? Problems.Of(
                ProblemReason.IncompatibleVersion,
                $"the source is at feature level {source.FeatureLevel}, and this cluster at level"
                    + $" {view.Cluster.FeatureLevel}; upgrade this cluster, and run 'store upgrade finalize'"
            )
        : source.FeatureLevel < FeatureLevels.Oldest
            ? Problems.Of(
                ProblemReason.IncompatibleVersion,
                $"the source is at feature level {source.FeatureLevel}, but this version requires level"
                    + $" {FeatureLevels.Oldest}; upgrade the source, and finalize its upgrade"
            )
        : null;

    /// <summary>Returns a problem unless each site can follow the other, as a switchover requires.</summary>
    public static Problem? CheckSwitchover(StateView view, SourceInfo primary) =>
        primary.FeatureLevel < view.Cluster.FeatureLevel
            ? Problems.Of(
                ProblemReason.IncompatibleVersion,
                $"site {primary.Site} is at feature level {primary.FeatureLevel}, so it could not follow this cluster"
                    + $" at level {view.Cluster.FeatureLevel}; upgrade that site, and finalize its upgrade"
            )
            : CheckSource(view, primary);
}
