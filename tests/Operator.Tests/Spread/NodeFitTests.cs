using k8s;
using k8s.Models;
using Operator.Core.Spread;
using Xunit;

namespace Operator.Tests;

public sealed class NodeFitTests
{
    const string Node = "{metadata: {name: a, labels: {pool: db, cores: '8'}}, spec: {taints: [TAINT]}}";
    const string Reserved = "{key: reserved, value: db, effect: NoSchedule}";

    [Theory]
    [InlineData("", "{nodeSelector: {pool: db}}", true)]
    [InlineData("", "{nodeSelector: {pool: web}}", false)]
    [InlineData(Reserved, "{}", false)]
    [InlineData(Reserved, "{tolerations: [{key: reserved, value: db}]}", true)]
    [InlineData(Reserved, "{tolerations: [{key: reserved, value: web}]}", false)]
    [InlineData(Reserved, "{tolerations: [{operator: Exists}]}", true)]
    [InlineData(Reserved, "{tolerations: [{operator: Exists, effect: NoExecute}]}", false)]
    [InlineData("{key: reserved, effect: PreferNoSchedule}", "{}", true)]
    [InlineData("{key: node.kubernetes.io/unreachable, effect: NoSchedule}", "{}", true)]
    public void Selectors_and_lasting_taints_exclude_a_node(string taint, string pod, bool isEligible) =>
        Assert.Equal(isEligible, IsEligible(taint, pod));

    [Theory]
    [InlineData("{matchExpressions: [{key: pool, operator: In, values: [db, web]}]}", true)]
    [InlineData("{matchExpressions: [{key: pool, operator: NotIn, values: [db]}]}", false)]
    [InlineData("{matchExpressions: [{key: pool, operator: Exists}, {key: gpu, operator: DoesNotExist}]}", true)]
    [InlineData("{matchExpressions: [{key: cores, operator: Gt, values: ['8']}]}", false)]
    [InlineData("{matchExpressions: [{key: cores, operator: Lt, values: ['9']}]}", true)]
    [InlineData("{matchFields: [{key: metadata.name, operator: In, values: [b]}]}", false)]
    public void Required_node_affinity_excludes_a_node(string term, bool isEligible)
    {
        var affinity = $"{{requiredDuringSchedulingIgnoredDuringExecution: {{nodeSelectorTerms: [{term}]}}}}";
        Assert.Equal(isEligible, IsEligible(taint: "", $"{{affinity: {{nodeAffinity: {affinity}}}}}"));
    }

    static bool IsEligible(string taint, string pod) =>
        NodeFit.IsEligible(
            KubernetesYaml.Deserialize<V1Node>(Node.Replace("TAINT", taint, StringComparison.Ordinal)),
            KubernetesYaml.Deserialize<V1PodSpec>(pod)
        );
}
