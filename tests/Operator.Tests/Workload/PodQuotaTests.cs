using k8s;
using k8s.Models;
using Operator.Core.Workload;
using Xunit;

namespace Operator.Tests;

/// <summary>The old pod has a memory limit of 1Gi, and the quota is full unless a case says otherwise.</summary>
public sealed class PodQuotaTests
{
    const string Same = "containers: [{name: store, resources: {limits: {memory: 1Gi}}}]";
    const string Larger = "containers: [{name: store, resources: {limits: {memory: 2Gi}}}]";
    const string Init = "initContainers: [{name: init, resources: {limits: {memory: 1Gi}}";
    const string Full = "hard: {limits.memory: 3Gi}";
    const string OfHigh =
        ", scopeSelector: {matchExpressions: [{scopeName: PriorityClass, operator: In, values: [high]}]}";

    [Theory]
    [InlineData(Same, Full, true)]
    [InlineData(Same, "hard: {pods: 3, count/pods: 3, services: 0}", true)]
    [InlineData(Same, "hard: {pods: 2}", false)]
    [InlineData(Same, "hard: {limits.memory: 2Gi}", false)]
    [InlineData(Larger, Full, false)]
    [InlineData(Larger, "hard: {limits.memory: 4Gi}", true)]
    [InlineData(Larger, "hard: {requests.memory: 3Gi}", false)]
    [InlineData(Larger, "hard: {memory: 3Gi}", false)]
    [InlineData(Larger, Full + ", scopes: [Terminating]", true)]
    [InlineData(Larger, Full + ", scopes: [NotTerminating, NotBestEffort]", false)]
    [InlineData(Larger, Full + OfHigh, true)]
    [InlineData(Same + ", priorityClassName: high", Full + OfHigh, false)]
    [InlineData(Same + ", " + Init + "}]", Full, true)]
    [InlineData(Same + ", " + Init + ", restartPolicy: Always}]", Full, false)]
    public void A_successor_fits_if_the_quota_has_room_once_the_old_pod_is_gone(string pod, string quota, bool fits) =>
        Assert.Equal(fits, Shortfall(pod, quota, []) is null);

    [Theory]
    [InlineData("1Gi", true)]
    [InlineData("2Gi", false)]
    public void Defaults_of_a_LimitRange_count(string limit, bool fits)
    {
        var range = KubernetesYaml.Deserialize<V1LimitRange>(
            $"spec: {{limits: [{{type: Container, default: {{memory: {limit}}}}}]}}"
        );
        Assert.Equal(fits, Shortfall("containers: [{name: store}]", Full, [range]) is null);
    }

    static string? Shortfall(string pod, string quota, V1LimitRange[] ranges)
    {
        const string Used = "{limits.memory: 3Gi, requests.memory: 3Gi, memory: 3Gi, pods: 3, count/pods: 3}";
        return PodQuota.Shortfall(
            KubernetesYaml.Deserialize<V1PodSpec>($"{{{pod}}}"),
            KubernetesYaml.Deserialize<V1Pod>($"spec: {{{Same}}}"),
            [
                KubernetesYaml.Deserialize<V1ResourceQuota>(
                    $"{{metadata: {{name: q}}, spec: {{{quota}}}, status: {{used: {Used}}}}}"
                ),
            ],
            ranges
        );
    }
}
