namespace Operator.Core;

/// <summary>Fields that would do nothing beside others. These rules came after the fields, so a cluster goes on with
/// what was accepted before.</summary>
static class IdleFields
{
    static readonly Func<StoreClusterSpec, string?>[] Rules = [OfImage, OfMonitor];

    public static IEnumerable<string?> Check(StoreCluster cluster) =>
        Rules.Select(rule => rule(cluster.Spec) is { } idle && cluster.Status?.ClusterToken is null ? idle : null);

    static string? OfImage(StoreClusterSpec spec) =>
        spec is { Version: { } version, Image: { } image }
        && StoreImage.Repository(image) != image
        && !$"{image}@".Contains($":{version}@", StringComparison.Ordinal)
            ? $"spec.version is {version}, and spec.image is {image}, whose own tag or digest counts; leave one"
                + " of them out"
            : null;

    static string? OfMonitor(StoreClusterSpec spec) =>
        spec.Monitoring is { Mode: not MonitoringSpec.PodMonitor } monitoring
        && (monitoring.Labels is not null || monitoring.IntervalSeconds is not null)
            ? "spec.monitoring.labels and intervalSeconds are a PodMonitor's; write mode: PodMonitor, or leave them out"
            : null;
}
