using k8s;
using k8s.Models;
using Operator.Core.Workload;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Tests the ResourceQuota check for replacement pods. The old pod has a memory limit of 1Gi, and the quota is
/// exhausted unless a case specifies otherwise.
/// </summary>
public sealed class PodQuotaTests
{
    const string SamePod = "containers: [{name: store, resources: {limits: {memory: 1Gi}}}]";
    const string LargerPod = "containers: [{name: store, resources: {limits: {memory: 2Gi}}}]";
    const string Init = "initContainers: [{name: init, resources: {limits: {memory: 1Gi}}";
    const string FullQuota = "hard: {limits.memory: 3Gi}";
    const string HighPriorityScope =
        ", scopeSelector: {matchExpressions: [{scopeName: PriorityClass, operator: In, values: [high]}]}";

    [Theory]
    [InlineData(SamePod, FullQuota, true)]
    [InlineData(SamePod, "hard: {pods: 3, count/pods: 3, services: 0}", true)]
    [InlineData(SamePod, "hard: {pods: 2}", false)]
    [InlineData(SamePod, "hard: {limits.memory: 2Gi}", false)]
    [InlineData(LargerPod, FullQuota, false)]
    [InlineData(LargerPod, "hard: {limits.memory: 4Gi}", true)]
    [InlineData(LargerPod, "hard: {requests.memory: 3Gi}", false)]
    [InlineData(LargerPod, "hard: {memory: 3Gi}", false)]
    [InlineData(LargerPod, FullQuota + ", scopes: [Terminating]", true)]
    [InlineData(LargerPod, FullQuota + ", scopes: [NotTerminating, NotBestEffort]", false)]
    [InlineData(LargerPod, FullQuota + HighPriorityScope, true)]
    [InlineData(SamePod + ", priorityClassName: high", FullQuota + HighPriorityScope, false)]
    [InlineData(SamePod + ", " + Init + "}]", FullQuota, true)]
    [InlineData(SamePod + ", " + Init + ", restartPolicy: Always}]", FullQuota, false)]
    public void A_replacement_pod_fits_if_the_quota_has_capacity_after_the_old_pod_is_deleted(
        string pod,
        string quota,
        bool fits
    ) => Assert.Equal(fits, Shortfall(pod, quota, []) is null);

    [Theory]
    [InlineData("1Gi", true)]
    [InlineData("2Gi", false)]
    public void LimitRange_defaults_count_toward_the_quota(string limit, bool fits)
    {
        var range = KubernetesYaml.Deserialize<V1LimitRange>(
            $"spec: {{limits: [{{type: Container, default: {{memory: {limit}}}}}]}}"
        );
        Assert.Equal(fits, Shortfall("containers: [{name: store}]", FullQuota, [range]) is null);
    }

    static string? Shortfall(string pod, string quota, V1LimitRange[] ranges)
    {
        const string Used = "{limits.memory: 3Gi, requests.memory: 3Gi, memory: 3Gi, pods: 3, count/pods: 3}";
        return PodQuota.Shortfall(
            KubernetesYaml.Deserialize<V1PodSpec>($"{{{pod}}}"),
            KubernetesYaml.Deserialize<V1Pod>($"spec: {{{SamePod}}}"),
            [
                KubernetesYaml.Deserialize<V1ResourceQuota>(
                    $"{{metadata: {{name: q}}, spec: {{{quota}}}, status: {{used: {Used}}}}}"
                ),
            ],
            ranges
        );
    }
}
