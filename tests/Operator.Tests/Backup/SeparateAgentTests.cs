using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Core.Backup;
using Operator.Core.Model;
using Operator.Core.Monitoring;
using Operator.Core.Network;
using Operator.Core.Restore;
using Xunit;

namespace Operator.Tests;

/// <summary>Simulates clusters whose agents need their own pods, mostly because the backups are on a volume.</summary>
[Tier2]
public sealed class SeparateAgentTests : IDisposable
{
    const string Orders = Scenario.Cluster,
        Claim = "nfs";

    static readonly BackupTargetSpec Volume = new() { Volume = new() { ClaimName = Claim } };

    static readonly NetworkPolicyPeers Peers = new("store-system", ["monitoring"]);

    readonly Simulation simulation = new(neighbors: Peers);

    public SeparateAgentTests() => simulation.Store.Backups.Buckets.Add(Claim);

    public void Dispose() => simulation.Dispose();

    [Fact]
    public void Members_start_while_the_backup_volume_cannot_be_mounted()
    {
        Create(OnVolume(3) with { Backup = OnVolume(3).Backup! with { RecoveryPointSeconds = 60 } });
        simulation.Kubernetes.UnavailableClaims.Add(Claim);
        simulation.Safety.RecordDisruption();
        foreach (var pod in Pods)
            simulation.Delete("pods", pod.Name());
        simulation.Run(TimeSpan.FromMinutes(2));
        Assert.True(simulation.IsSettled(Orders), simulation.Describe(Orders));
        var backups = simulation.Condition(Orders, ConditionTypes.BackupReady)!;
        Assert.Equal(("False", "BackupAgentUnreachable"), (backups.Status, backups.Reason));
        Assert.EndsWith(
            "pod orders-1-backup-0 is not running: the server of volume nfs does not respond",
            backups.Message,
            StringComparison.Ordinal
        );

        simulation.Kubernetes.UnavailableClaims.Clear();
        simulation.RunUntilBackedUp(Orders);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void A_clone_reads_the_source_volume_and_releases_it_before_it_is_ready(int replicas)
    {
        simulation.Apply("source", OnVolume(1));
        simulation.RunUntilBackedUp("source");
        var bootstrap = new BootstrapSpec { Restore = new() { From = Volume } };
        simulation.Apply(Orders, Scenario.Spec(replicas) with { Bootstrap = bootstrap });
        Until(() => Pods.Any(pod => pod.Name() == "orders-1-0"));
        var restore = Pods.Single(pod => pod.Name() == "orders-1-0").Spec.InitContainers[0];
        Assert.True(restore.VolumeMounts.Single(mount => mount.Name == "restore-volume").ReadOnlyProperty);

        Until(() => simulation.HasCondition(Orders, ConditionTypes.Ready, "True"));
        Assert.Equal(["source-1-backup-0"], PodsWithVolume);
    }

    /// <summary>A LimitRange limits every container, and a webhook may limit only another one.</summary>
    [Theory]
    [InlineData(SimulatedUpgrades.NextImage, true, "orders-1-0")]
    [InlineData(SimulatedUpgrades.NextImage, false, "orders-1-backup-0")]
    [InlineData(Simulation.Image, true, "orders-1-backup-0")]
    public void An_agent_stays_a_sidecar_only_if_it_observes_the_storage_limit_that_admission_adds(
        string image,
        bool limitsAgent,
        string host
    )
    {
        simulation.Kubernetes.Admission = pod =>
        {
            foreach (var container in pod["containers"]!.AsArray())
                if (limitsAgent || (string?)container!["name"] != ContainerNames.Agent)
                    container!["resources"]!["limits"]!["ephemeral-storage"] = "50Mi";
        };
        simulation.ApplyBackedUp(Orders, Scenario.Spec(1, image));
        simulation.Run(TimeSpan.FromSeconds(30));
        Assert.True(simulation.IsSettled(Orders), simulation.Describe(Orders));
        Assert.Equal([host], Agents);
        Assert.Contains(Pods.Single(pod => pod.Name() == host).Spec.Containers[^1].Env, variable =>
            variable.ValueFrom?.ResourceFieldRef?.Resource == "limits.ephemeral-storage"
        );
    }

    [Fact]
    public void The_final_safety_backup_waits_for_an_agent_that_has_outlived_its_member()
    {
        Create(OnVolume(3));
        simulation.Restore(
            "back",
            new()
            {
                ClusterRef = new() { Name = Orders },
                Confirm = "orders@incarnation=1",
            }
        );
        var earlier = Pods.Single(pod => pod.Name() == "orders-3-backup-0");
        simulation.RunUntilQuiescedWithStuckAgents("back");
        Until(() => Agents.Count == 3 && Pods.Count(pod => QuiescedPod.IsQuiesced(pod.Metadata)) == 6);
        var restore = simulation.Restore("back");
        var report = new AgentReport { ClusterId = "cafe", Active = true };
        var agents = Enumerable.Range(1, 3).ToDictionary(number => new MemberName(Orders, number), _ => report);

        Assert.Equal(StoreBackupStatus.Running, PhaseWith(Pods));
        Assert.Equal(
            StoreBackupStatus.Pending,
            PhaseWith([earlier, .. Pods.Where(pod => pod.Name() != earlier.Name())])
        );

        string? PhaseWith(IReadOnlyList<V1Pod> pods) =>
            SafetyBackup
                .TakeFinal(
                    restore,
                    restore.Status! with
                    {
                        SafetyBackup = null,
                    },
                    new RestoreContext(simulation.Cluster(Orders), null, null, agents) { Pods = pods },
                    simulation.Now.UtcDateTime
                )
                .Status.SafetyBackup!.Phase;
    }

    [Fact]
    public void Sidecars_move_to_their_own_pods_and_back_while_one_agent_of_each_member_runs_at_most()
    {
        simulation.ApplyBackedUp(Orders, Scenario.Spec(3));
        Update(OnVolume(3));
        Assert.Equal(["orders-1-backup-0", "orders-2-backup-0", "orders-3-backup-0"], Agents);
        using var fresh = new Simulation(neighbors: Peers);
        fresh.Store.Backups.Buckets.Add(Claim);
        fresh.Apply(Orders, OnVolume(3));
        fresh.Run(TimeSpan.FromMinutes(2));
        simulation.Run(TimeSpan.FromSeconds(30));
        CrashTests.AssertSameState(
            WorldState.WithoutHistory(fresh),
            WorldState.WithoutHistory(simulation),
            "compared with a new cluster"
        );

        Update(Scenario.BackedUp(Scenario.Spec(3), "backups"));
        Assert.Equal(["orders-1-0", "orders-2-0", "orders-3-0"], Agents);
        Assert.Equal([Orders], Read<V1NetworkPolicy>("networkpolicies").Select(policy => policy.Name()));

        void Update(StoreClusterSpec spec)
        {
            simulation.Apply(Orders, spec);
            Until(() =>
            {
                Assert.InRange(Agents.Count, 1, 3);
                return simulation.IsSettled(Orders) && Agents.Count == 3;
            });
        }
    }

    [Fact]
    public void The_last_sidecar_stays_until_another_agent_works()
    {
        simulation.ApplyBackedUp(Orders, Scenario.Spec(3));
        simulation.Kubernetes.UnavailableClaims.Add(Claim);
        simulation.Apply(Orders, OnVolume(3));
        simulation.Run(TimeSpan.FromMinutes(3));
        Assert.Single(Agents);
        Assert.Contains(simulation.Cluster(Orders).Status!.Blocked!, blocked =>
            blocked.Message!.Contains("only working backup agent", StringComparison.Ordinal)
        );

        simulation.Kubernetes.UnavailableClaims.Clear();
        simulation.RunUntilSettled(Orders);
    }

    [Fact]
    public void Agents_follow_scaling_suspension_and_their_settings_without_restarting_a_member()
    {
        Create(OnVolume(3));
        var members = Members.Select(pod => pod.Uid()).ToList();
        simulation.Apply(Orders, OnVolume(3) with { Backup = OnVolume(3).Backup! with { FullIntervalSeconds = 3600 } });
        Until(() => Pods.Count(pod => pod.Spec.Containers[0].Args.Contains("--full-interval=1h")) == 3);
        simulation.RunUntilSettled(Orders);
        Assert.Equal(members, Members.Select(pod => pod.Uid()));

        simulation.Apply(Orders, OnVolume(1));
        Until(() => simulation.IsSettled(Orders) && Pods.Count == 2);
        simulation.Apply(Orders, OnVolume(1) with { Suspend = true });
        Until(() => Pods.Count == 0);
        Create(OnVolume(1));
        simulation.Apply(Orders, Scenario.Spec(1));
        Until(() => Pods.Count == 1);
        Assert.Single(simulation.Table.List("statefulsets"));
    }

    [Fact]
    public void A_cluster_with_authentication_is_restored_in_place_after_its_safety_backup()
    {
        simulation.Secret("root", "open sesame");
        Create(Scenario.WithAuth(OnVolume(3)));
        simulation.Restore(
            "back",
            new()
            {
                ClusterRef = new() { Name = Orders },
                Confirm = "orders@incarnation=1",
            }
        );
        simulation.RunUntilRestore("back", StoreRestoreStatus.Succeeded);
        var status = simulation.Restore("back").Status!;
        Assert.Equal(StoreBackupStatus.Succeeded, status.SafetyBackup!.Phase);
        Assert.NotNull(status.QuiescedAt);
        Until(() => simulation.IsSettled(Orders) && Agents.Count == 3);
        Assert.Equal(["orders-4-backup-0", "orders-5-backup-0", "orders-6-backup-0"], PodsWithVolume);
    }

    [Fact]
    public void Backups_continue_if_a_restore_is_deleted_while_the_agents_are_quiesced()
    {
        Create(OnVolume(1));
        simulation.Restore(
            "back",
            new()
            {
                ClusterRef = new() { Name = Orders },
                Confirm = "orders@incarnation=1",
            }
        );
        simulation.RunUntilQuiescedWithStuckAgents("back");
        simulation.Delete("storerestores", "back");
        simulation.Store.Backups.Stuck = false;
        simulation.Backup("later", Orders);
        Until(() => simulation.IsSettled(Orders) && !Pods.Any(pod => QuiescedPod.IsQuiesced(pod.Metadata)));
        Until(() => simulation.Backup("later").Status?.Phase == StoreBackupStatus.Succeeded);
    }

    [Fact]
    public void An_agent_gives_up_the_quota_that_a_restarting_member_needs()
    {
        simulation.Kubernetes.MaxPods = 4;
        Create(OnVolume(3), agents: 1);
        var first = Assert.Single(Pods, pod => AgentContainer.IsIn(pod.Spec));
        simulation.Run(TimeSpan.FromSeconds(5));
        // The StatefulSets of the waiting agents are synchronized before that of this member.
        simulation.Delete("pods", "orders-3-0");
        Until(() => Agents.Count == 2);
        Until(() => simulation.IsSettled(Orders) && Members.Count() == 3);
        Assert.Equal(first.Uid(), Assert.Single(Pods, pod => AgentContainer.IsIn(pod.Spec)).Uid());
    }

    [Fact]
    public void Agents_are_scraped_and_protected_like_sidecars_but_receive_no_clients()
    {
        Create(OnVolume(1) with { Monitoring = new() { Mode = MonitoringSpec.PodMonitor } });
        var agent = Pods.Single(pod => AgentContainer.IsIn(pod.Spec));
        bool Selects(IDictionary<string, string> selector) =>
            selector.All(each => agent.GetLabel(each.Key) == each.Value);

        Assert.True(Selects(Read<PodMonitor>("podmonitors").Single().Spec.Selector!.MatchLabels));
        Assert.DoesNotContain(Read<V1Service>("services"), service => Selects(service.Spec.Selector));
        var policies = Read<V1NetworkPolicy>("networkpolicies")
            .ToLookup(each => Selects(each.Spec.PodSelector.MatchLabels));
        Assert.Equal(["2385 2386", "2385"], policies[true].Single().Spec.Ingress.Select(PortsOf));
        Assert.Contains(policies[false].Single().Spec.Ingress, rule =>
            PortsOf(rule) == "2379 2387" && Selects(rule.FromProperty.Single().PodSelector.MatchLabels)
        );

        static string PortsOf(V1NetworkPolicyIngressRule rule) =>
            string.Join(' ', rule.Ports.Select(port => port.Port));
    }

    [Fact]
    public void The_agents_of_a_cluster_that_Velero_has_restored_are_adopted()
    {
        Create(OnVolume(1));
        simulation.RestoreWithVelero();
        simulation.RunUntilBackedUp(Orders);
        Assert.All(Read<V1StatefulSet>("statefulsets"), set =>
            Assert.Equal(simulation.Cluster(Orders).Uid(), set.GetController()?.Uid)
        );
    }

    List<V1Pod> Pods => [.. Read<V1Pod>("pods").OrderBy(pod => pod.Name(), StringComparer.Ordinal)];

    IEnumerable<V1Pod> Members => Pods.Where(pod => pod.GetLabel(Labels.Cluster) == Orders);

    /// <summary>The names of the pods in which an agent runs, and that are not terminating.</summary>
    List<string> Agents =>
        [
            .. Pods.Where(pod => pod is { Status.Phase: "Running", Metadata.DeletionTimestamp: null })
                .Where(pod => AgentContainer.IsIn(pod.Spec))
                .Select(pod => pod.Name()),
        ];

    IEnumerable<string> PodsWithVolume =>
        Pods.Where(pod => pod.Spec.Volumes.Any(volume => volume.PersistentVolumeClaim?.ClaimName == Claim))
            .Select(pod => pod.Name());

    static StoreClusterSpec OnVolume(int replicas)
    {
        var spec = Scenario.BackedUp(Scenario.Spec(replicas), Claim);
        return spec with { Backup = spec.Backup! with { Target = Volume } };
    }

    void Create(StoreClusterSpec spec, int? agents = null)
    {
        simulation.Apply(Orders, spec);
        simulation.RunUntilBackedUp(Orders);
        Until(() => Agents.Count == (agents ?? spec.Replicas));
    }

    void Until(Func<bool> reached) =>
        simulation.RunUntil(reached, TimeSpan.FromMinutes(5), () => simulation.Describe(Orders));

    IEnumerable<T> Read<T>(string plural) =>
        simulation.Table.List(plural).Select(item => KubernetesJson.Deserialize<T>(item.ToJsonString()));
}
