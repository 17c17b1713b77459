using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Workload;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Tests the default resource requests and limits against ResourceQuota and LimitRange admission on a real API server.
/// </summary>
[Soak(Shard.OperatorApi)]
[Collection<ControlPlaneTests>]
public sealed class KubernetesQuotaTests(ControlPlane plane)
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("plain")]
    [InlineData("backup")]
    [InlineData("restore")]
    [InlineData("shadow")]
    public async Task Three_members_fit_a_quota_on_limits_and_a_LimitRange_of_512Mi(string sample)
    {
        var space = $"{plane.Namespace}-{sample}";
        await plane.Client.CoreV1.CreateNamespaceAsync(
            new() { Metadata = new() { Name = space } },
            cancellationToken: Cancellation
        );
        try
        {
            await RestrictAsync(space);
            foreach (var number in new[] { 1, 2, 3 })
                await plane.Client.CoreV1.CreateNamespacedPodAsync(
                    Pod(sample, number),
                    space,
                    cancellationToken: Cancellation
                );
        }
        finally
        {
            await plane.Client.CoreV1.DeleteNamespaceAsync(space, cancellationToken: Cancellation);
        }
    }

    static V1Pod Pod(string sample, int number)
    {
        var path = Repository.At("tests", "Operator.Tests", "Golden", sample, "storecluster.yaml");
        var cluster = Yaml.Read<StoreCluster>(File.ReadAllText(path));
        cluster.Metadata.NamespaceProperty = "shop";
        cluster = cluster with
        {
            Spec = cluster.Spec with
            {
                Resources = null,
                Backup = cluster.Spec.Backup is { } backup ? backup with { Resources = null } : null,
                PodTemplate = null,
            },
        };
        var member = new MemberName(cluster.Metadata.Name, number);
        // Use the bootstrap mode of the first member, whose pod has the init containers.
        var bootstrapMode = new BootstrapMode(BootstrapKind.Seed, "");
        var pod = MemberStatefulSet
            .Build(Planner.Features, cluster, member, bootstrapMode, "token", "localhost/store:dev")
            .Spec.Template.Spec;
        pod.Volumes.Add(
            new()
            {
                Name = "data",
                PersistentVolumeClaim = new() { ClaimName = member.Claim },
            }
        );
        return new()
        {
            Metadata = new() { Name = member.Pod },
            Spec = pod,
        };
    }

    async Task RestrictAsync(string space)
    {
        var core = plane.Client.CoreV1;
        await core.CreateNamespacedResourceQuotaAsync(
            KubernetesYaml.Deserialize<V1ResourceQuota>(
                """
                metadata: { name: ordinary }
                spec:
                  hard: { requests.cpu: 500m, requests.memory: 1Gi, limits.cpu: "4", limits.memory: 3Gi }
                """
            ),
            space,
            cancellationToken: Cancellation
        );
        await Wait.UntilAsync(
            async () =>
                (await core.ReadNamespacedResourceQuotaAsync("ordinary", space)).Status?.Used is not null
                && (await core.ListNamespacedServiceAccountAsync(space)).Items.Count > 0,
            ControlPlane.Timeout,
            "the quota and the ServiceAccount are in effect"
        );
        // Limit only memory. With a CPU maximum, the LimitRange would add a default CPU limit, and the pod could
        // satisfy the quota even if the operator set no CPU limit.
        await core.CreateNamespacedLimitRangeAsync(
            KubernetesYaml.Deserialize<V1LimitRange>(
                """
                metadata: { name: ordinary }
                spec:
                  limits: [{ type: Container, max: { memory: 512Mi } }]
                """
            ),
            space,
            cancellationToken: Cancellation
        );
    }
}
