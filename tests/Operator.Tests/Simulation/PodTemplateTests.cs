using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Xunit;

namespace Operator.Tests;

/// <summary>Verifies that pods start successfully after typical changes to podTemplate.</summary>
public sealed class PodTemplateTests
{
    static readonly V1Volume Empty = new() { Name = "logs", EmptyDir = new V1EmptyDirVolumeSource() };

    static readonly V1Volume Configured = new()
    {
        Name = "logs",
        ConfigMap = new V1ConfigMapVolumeSource { Name = "fluent-bit" },
    };

    static readonly V1Probe Http = new()
    {
        HttpGet = new V1HTTPGetAction { Path = "/", Port = 2020 },
    };

    static readonly V1Probe Tcp = new() { TcpSocket = new V1TCPSocketAction { Port = 2020 } };

    [Fact]
    public void The_type_of_a_volume_can_be_changed_and_reverted() =>
        ChangeAndRevert(Sidecar(Empty, Http), Sidecar(Configured, Http));

    [Fact]
    public void The_type_of_a_probe_can_be_changed_and_reverted() =>
        ChangeAndRevert(Sidecar(Empty, Http), Sidecar(Empty, Tcp));

    [Fact]
    public void A_removed_probe_leaves_no_fields_behind() =>
        ChangeAndRevert(Sidecar(Empty, Http), Sidecar(Empty, null));

    [Fact]
    public void An_environment_variable_can_change_from_a_field_reference_to_a_literal_value()
    {
        static StoreClusterSpec Variable(V1EnvVar variable) =>
            With(new V1PodSpec { Containers = [new V1Container { Name = ContainerNames.Store, Env = [variable] }] });
        ChangeAndRevert(
            Variable(
                new V1EnvVar
                {
                    Name = "TZ",
                    ValueFrom = new V1EnvVarSource
                    {
                        FieldRef = new V1ObjectFieldSelector { FieldPath = "spec.nodeName" },
                    },
                }
            ),
            Variable(new V1EnvVar { Name = "TZ", Value = "any" })
        );
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void No_member_is_restarted_for_a_template_that_Kubernetes_rejects()
    {
        using var simulation = new Simulation();
        simulation.Apply(Scenario.Cluster, Scenario.Spec(3));
        simulation.RunUntilSettled(Scenario.Cluster);
        var pods = Pods(simulation);
        simulation.Apply(Scenario.Cluster, Sidecar(Empty, new V1Probe()) with { Replicas = 3 });
        simulation.Run(TimeSpan.FromMinutes(5));
        Assert.Equal(pods, Pods(simulation));
        var ready = simulation.Cluster(Scenario.Cluster).Status!.Conditions!.Single(one => one.Type == "Ready");
        Assert.Equal(("False", "PodRejected"), (ready.Status, ready.Reason));
        Assert.Contains("readinessProbe: Required value", ready.Message, StringComparison.Ordinal);
        simulation.Apply(Scenario.Cluster, Sidecar(Empty, Http) with { Replicas = 3 });
        simulation.RunUntilSettled(Scenario.Cluster);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void Status_reports_the_error_of_the_current_template_and_not_a_previous_one()
    {
        using var simulation = new Simulation();
        foreach (var invalidProbe in new[] { "livenessProbe", "readinessProbe" })
        {
            var sidecar = new V1Container { Name = "tail", Image = "registry.example/tail:1" };
            if (invalidProbe == "livenessProbe")
                sidecar.LivenessProbe = new V1Probe();
            else
                sidecar.ReadinessProbe = new V1Probe();
            simulation.Apply(Scenario.Cluster, With(new V1PodSpec { Containers = [sidecar] }));
            simulation.Run(TimeSpan.FromMinutes(2));
            var ready = simulation.Cluster(Scenario.Cluster).Status!.Conditions!.Single(one => one.Type == "Ready");
            Assert.Contains($"spec.containers[1].{invalidProbe}", ready.Message, StringComparison.Ordinal);
        }
    }

    static IReadOnlyList<string> Pods(Simulation simulation) =>
        [.. simulation.Table.List("pods").Select(pod => (string)pod["metadata"]!["uid"]!)];

    static void ChangeAndRevert(StoreClusterSpec before, StoreClusterSpec after)
    {
        using var simulation = new Simulation();
        foreach (var spec in new[] { before, after, before })
        {
            simulation.Apply(Scenario.Cluster, spec);
            simulation.RunUntilSettled(Scenario.Cluster);
        }
    }

    static StoreClusterSpec Sidecar(V1Volume volume, V1Probe? probe) =>
        With(
            new V1PodSpec
            {
                Volumes = [volume],
                Containers =
                [
                    new V1Container
                    {
                        Name = "fluent-bit",
                        Image = "registry.example/fluent-bit:3",
                        ReadinessProbe = probe,
                        VolumeMounts = [new V1VolumeMount { Name = "logs", MountPath = "/logs" }],
                    },
                ],
            }
        );

    static StoreClusterSpec With(V1PodSpec pod) =>
        Scenario.Spec(1) with
        {
            PodTemplate = new PodTemplateSpec { Spec = pod },
        };
}
