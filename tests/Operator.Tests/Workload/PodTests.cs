using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Crds;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Workload;
using Xunit;

namespace Operator.Tests;

/// <summary>Tests how spec.podTemplate.spec is merged into a member's pod.</summary>
public sealed class PodTests
{
    const string WithBackups =
        "backup: {target: {s3: {bucket: backups}}, unencrypted: true},"
        + " bootstrap: {restore: {from: {volume: {claimName: old}}}}";

    [Fact]
    public void A_partial_security_context_keeps_the_default_user_and_volume_group()
    {
        var context = Pod(
            "securityContext: {runAsNonRoot: true, runAsUser: 7, supplementalGroups: [9]}"
        ).SecurityContext;
        Assert.Equal((7, 1654, 1654), (context.RunAsUser, context.RunAsGroup, context.FsGroup));
        Assert.Equal([9], context.SupplementalGroups);
        Assert.Equal("RuntimeDefault", context.SeccompProfile.Type);
    }

    [Fact]
    public void A_platform_that_assigns_users_gets_only_the_IDs_of_the_template()
    {
        var platform = new PlatformPolicy { PlatformUsers = true };
        var context = Pod("securityContext: {fsGroup: 9}", platform: platform).SecurityContext;
        Assert.Equal((true, null, 9), (context.RunAsNonRoot, context.RunAsUser, context.FsGroup));
    }

    [Fact]
    public void Fields_that_the_operator_does_not_set_are_passed_through()
    {
        var pod = Pod(
            "hostAliases: [{ip: 192.0.2.1, hostnames: [a]}], shareProcessNamespace: true, dnsPolicy: Default"
        );
        Assert.Equal(("192.0.2.1", true, "Default"), (pod.HostAliases[0].Ip, pod.ShareProcessNamespace, pod.DnsPolicy));
    }

    [Fact]
    public void An_entry_for_the_store_container_changes_only_the_fields_that_it_sets()
    {
        var plain = Pod("").Containers[0];
        var store = Pod(
            """
            containers: [
              {name: log, image: log},
              {
                name: store,
                env: [{name: TZ, value: UTC}],
                envFrom: [{secretRef: {name: settings}}],
                resources: {limits: {cpu: 0.5}},
                securityContext: {readOnlyRootFilesystem: false},
                startupProbe: {failureThreshold: 900},
                livenessProbe: {tcpSocket: {port: client}}
              }
            ]
            """
        ).Containers[0];
        Assert.Equal(plain.Args, store.Args);
        Assert.Equal([.. plain.Env.Select(variable => variable.Name), "TZ"], store.Env.Select(one => one.Name));
        Assert.Equal("settings", store.EnvFrom[0].SecretRef.Name);
        Assert.Equal("500m", store.Resources.Limits["cpu"].ToString());
        Assert.False(store.SecurityContext.ReadOnlyRootFilesystem);
        Assert.Equal(["ALL"], store.SecurityContext.Capabilities.Drop);
        Assert.Equal((900, "/livez"), (store.StartupProbe.FailureThreshold, store.StartupProbe.HttpGet.Path));
        Assert.Null(store.LivenessProbe.HttpGet);
        Assert.Equal(plain.LivenessProbe.PeriodSeconds, store.LivenessProbe.PeriodSeconds);
    }

    [Theory]
    [InlineData("containers", "store")]
    [InlineData("containers", "backup-agent")]
    [InlineData("initContainers", "restore")]
    public void A_request_in_the_template_does_not_conflict_with_a_default_limit(string list, string name)
    {
        var pod = Pod($"{list}: [{{name: {name}, resources: {{requests: {{memory: 2Gi}} }} }}]", WithBackups);
        var resources = pod.Containers.Concat(pod.InitContainers).Single(one => one.Name == name).Resources;
        Assert.Equal("2Gi", resources.Requests["memory"].ToString());
        Assert.Equal(["cpu"], resources.Limits.Keys);
    }

    [Fact]
    public void An_entry_for_an_operator_managed_container_applies_only_while_the_pod_has_that_container()
    {
        const string Template =
            "containers: [{name: backup-agent, workingDir: /a}], initContainers: [{name: restore, workingDir: /b}]";
        var (with, without) = (Pod(Template, WithBackups), Pod(Template));
        Assert.Equal(("/a", "/b"), (with.Containers[1].WorkingDir, with.InitContainers[0].WorkingDir));
        Assert.Equal(["store"], without.Containers.Select(container => container.Name));
        Assert.Null(without.InitContainers);
    }

    [Theory]
    [InlineData("{name: proxy, image: a, restartPolicy: Always}", "restore proxy")]
    [InlineData("{name: proxy, image: a, restartPolicy: Always}, {name: restore}", "proxy restore")]
    public void Added_init_containers_run_last_unless_the_template_specifies_the_order(string entries, string order) =>
        Assert.Equal(
            order.Split(' '),
            Pod($"initContainers: [{entries}]", WithBackups).InitContainers.Select(c => c.Name)
        );

    [Fact]
    public void A_template_volume_replaces_the_default_volume_instead_of_being_merged_with_it()
    {
        var pod = Pod("volumes: [{name: backup-scratch, emptyDir: {medium: Memory}}]", WithBackups);
        var scratch = Assert.Single(pod.Volumes, volume => volume.Name == "backup-scratch");
        Assert.Equal((null, "Memory"), (scratch.EmptyDir.SizeLimit, scratch.EmptyDir.Medium));
    }

    [Fact]
    public void Scheduling_constraints_are_combined_with_those_from_spec_spread()
    {
        var pod = Pod(
            """
            affinity: {podAntiAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [
              {weight: 1, podAffinityTerm: {topologyKey: rack}}
            ]}},
            topologySpreadConstraints: [
              {topologyKey: rack, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway},
              {topologyKey: topology.kubernetes.io/zone, maxSkew: 2, whenUnsatisfiable: DoNotSchedule}
            ]
            """
        );
        Assert.Equal(
            [SpreadSpec.Node, "rack"],
            pod.Affinity.PodAntiAffinity.PreferredDuringSchedulingIgnoredDuringExecution.Select(term =>
                term.PodAffinityTerm.TopologyKey
            )
        );
        Assert.Equal(
            [(SpreadSpec.Zone, 2), ("rack", 1)],
            pod.TopologySpreadConstraints.Select(constraint => (constraint.TopologyKey, constraint.MaxSkew))
        );
        Assert.NotEmpty(pod.TopologySpreadConstraints[0].LabelSelector.MatchLabels);
    }

    [Fact]
    public void Only_an_added_container_without_a_security_context_gets_the_restricted_one()
    {
        var added = Pod("containers: [{name: a, image: a}, {name: b, image: b, securityContext: {privileged: true}}]")
            .Containers.Skip(1)
            .Select(container => container.SecurityContext.AllowPrivilegeEscalation);
        Assert.Equal([false, null], added);
    }

    [Theory]
    [InlineData(WithBackups + ", auth: {rootSecretRef: {name: root}}, tls: {client: {}, peer: {}}")]
    [InlineData(
        "bootstrap: {restore: {snapshot: {url: 'https://a/b',"
            + " credentialsSecretRef: {name: a}, caSecretRef: {name: a}}}}"
    )]
    [InlineData("shadow: {endpoints: ['https://a:2379'], credentialsSecretRef: {name: a}}")]
    public void Every_volume_that_the_operator_adds_is_reserved_or_scratch_space(string spec) =>
        Assert.All(Pod("", spec).Volumes.Where(volume => volume.EmptyDir is null), volume =>
            Assert.Matches(PodTemplateRules.ReservedVolumes, volume.Name)
        );

    static V1PodSpec Pod(string template, string others = "replicas: 1", PlatformPolicy? platform = null)
    {
        var member = new MemberName("orders", 1);
        var spec = Yaml.Read<StoreClusterSpec>($"{{{others}, podTemplate: {{spec: {{{template}}} }} }}");
        var written = KubernetesJson.Serialize(spec);
        var cluster = new World().Spec(_ => spec).Cluster();
        var set = MemberStatefulSet.Build(
            Planner.Features,
            cluster,
            member,
            BootstrapMode.Seed(member, World.Namespace),
            "token",
            World.Image,
            platform: platform
        );
        Assert.Equal(written, KubernetesJson.Serialize(spec));
        return set.Spec.Template.Spec;
    }
}
