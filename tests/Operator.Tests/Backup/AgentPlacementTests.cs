using k8s.Models;
using Operator.Api;
using Operator.Core;
using Operator.Core.Backup;
using Operator.Core.Model;
using Operator.Core.Workload;
using Xunit;

namespace Operator.Tests;

/// <summary>Tests which pod runs the backup agent, and that no member's pod has anything that only it needs.</summary>
public sealed class AgentPlacementTests
{
    const string Bucket = "target: {s3: {bucket: backups, credentialsSecretRef: {name: keys}}}",
        Mount = "containers: [{name: backup-agent, volumeMounts: [{name: own, mountPath: /own}]}]";

    static readonly MemberName Member = new("orders", 1);

    [Theory]
    [InlineData("target: {volume: {claimName: backups}}", "")]
    [InlineData(Bucket + ", second: {volume: {claimName: backups}}", "")]
    [InlineData(Bucket + ", resources: {limits: {ephemeral-storage: 1Gi}}", "")]
    [InlineData(Bucket, "containers: [{name: store, resources: {limits: {ephemeral-storage: 50Mi}}}]")]
    [InlineData(Bucket, "volumes: [{name: backup-scratch, persistentVolumeClaim: {claimName: large}}]")]
    [InlineData(Bucket, "volumes: [{name: backup-scratch, emptyDir: {sizeLimit: 1Gi}}]")]
    [InlineData(Bucket, Mount + ", volumes: [{name: own, secret: {secretName: proxy}}]")]
    [InlineData(Bucket, "containers: [{name: backup-agent, envFrom: [{secretRef: {name: proxy}}]}]")]
    public void An_agent_that_could_stop_its_member_gets_its_own_pod(string backup, string template)
    {
        var cluster = Cluster(backup, template);
        Assert.True(AgentPlacement.IsSeparate(cluster));
        var (member, agent) = (MemberPod(cluster).Spec, AgentPod(cluster).Spec);
        Assert.Equal(["store"], member.Containers.Select(container => container.Name));
        Assert.Equal(Volumes(MemberPod(new World().Cluster()).Spec), Volumes(member));
        var mounts = Assert.Single(agent.Containers).VolumeMounts;
        Assert.Equal(mounts.Select(mount => mount.Name).Order(StringComparer.Ordinal), Volumes(agent));
    }

    [Theory]
    [InlineData("")]
    [InlineData(Mount + ", volumes: [{name: own, secret: {secretName: proxy, optional: true}}]")]
    [InlineData("containers: [{name: backup-agent, env: [{name: HTTPS_PROXY, value: proxy}]}]")]
    public void A_sidecar_adds_only_volumes_without_which_the_pod_starts(string template)
    {
        var pod = MemberPod(Cluster(Bucket + ", encryptionKeySecretRef: {name: key}", template)).Spec;
        Assert.True(AgentContainer.IsIn(pod));
        var added = pod.Volumes.ExceptBy(Volumes(MemberPod(new World().Cluster()).Spec), volume => volume.Name);
        Assert.All(added, volume => Assert.True(volume is { EmptyDir: not null } or { Secret.Optional: true }));
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("volumes: [{name: backup-scratch, emptyDir: {sizeLimit: 1Gi}}]", true)]
    [InlineData("volumes: [{name: backup-scratch, persistentVolumeClaim: {claimName: large}}]", false)]
    public void An_agent_gets_its_storage_limit_if_the_scratch_volume_counts_toward_it(string template, bool isPassed)
    {
        var cluster = Cluster(Bucket, template);
        var pod = AgentPlacement.IsSeparate(cluster) ? AgentPod(cluster) : MemberPod(cluster);
        Assert.Equal(
            isPassed ? "limits.ephemeral-storage" : null,
            pod.Spec.Containers[^1]
                .Env.SingleOrDefault(variable => variable.Name == "EPHEMERAL_STORAGE_LIMIT")
                ?.ValueFrom.ResourceFieldRef.Resource
        );
    }

    [Fact]
    public void An_agent_has_the_identity_of_its_member_but_is_not_selected_or_scraped_as_one()
    {
        var pod = AgentPod(Cluster("target: {volume: {claimName: backups}}", "serviceAccountName: backups"));
        Assert.Equal("backups", pod.Spec.ServiceAccountName);
        Assert.Equal("orders-1-0", pod.Spec.Containers[0].Env.Single(variable => variable.Name == "POD_NAME").Value);
        Assert.DoesNotContain(Labels.Cluster, pod.Metadata.Labels.Keys);
        Assert.DoesNotContain(Labels.Member, pod.Metadata.Labels.Keys);
        Assert.DoesNotContain("prometheus.io/scrape", pod.Metadata.Annotations.Keys);
    }

    static IEnumerable<string> Volumes(V1PodSpec pod) =>
        pod.Volumes.Select(volume => volume.Name).Order(StringComparer.Ordinal);

    static StoreCluster Cluster(string backup, string template) =>
        new World()
            .Spec(_ =>
                Yaml.Read<StoreClusterSpec>($"{{backup: {{{backup}}}, podTemplate: {{spec: {{{template}}} }} }}")
            )
            .Cluster();

    static V1PodTemplateSpec MemberPod(StoreCluster cluster) =>
        MemberStatefulSet
            .Build(
                Planner.Features,
                cluster,
                Member,
                BootstrapMode.Existing(Member, World.Namespace),
                "token",
                World.Image
            )
            .Spec.Template;

    static V1PodTemplateSpec AgentPod(StoreCluster cluster) =>
        AgentStatefulSet.Build(Planner.Features, cluster, Member, World.Image).Spec.Template;
}
