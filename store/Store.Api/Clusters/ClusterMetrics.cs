using Store.Telemetry.Metrics;

namespace Store.Api.Clusters;

/// <summary>Metrics of learner promotions.</summary>
public static class ClusterMetrics
{
    public static readonly Counter LearnerPromotions = MetricRegistry.Counter(
        "etcd_server_learner_promote_successes",
        "The total number of successful learner promotions while this member is leader."
    );

    /// <summary>Label: Reason, the error's text.</summary>
    public static readonly Labeled<Counter> LearnerPromotionFailures = MetricRegistry.LabeledCounter(
        "etcd_server_learner_promote_failures",
        "The total number of failed learner promotions (likely learner not ready) while this member is leader."
    );
}
