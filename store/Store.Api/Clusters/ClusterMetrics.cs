using Store.Telemetry.Metrics;

namespace Store.Api.Clusters;

/// <summary>The metrics for learner promotions.</summary>
public static class ClusterMetrics
{
    public static readonly Counter LearnerPromotions = MetricRegistry.Counter(
        "etcd_server_learner_promote_successes",
        "The total number of successful learner promotions while this member is leader."
    );

    /// <summary>The number of failed promotions. The <c>Reason</c> label contains the error message.</summary>
    public static readonly Labeled<Counter> LearnerPromotionFailures = MetricRegistry.LabeledCounter(
        "etcd_server_learner_promote_failures",
        "The total number of failed learner promotions (likely learner not ready) while this member is leader."
    );
}
