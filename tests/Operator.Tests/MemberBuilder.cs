using k8s.Models;
using Operator.Api;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Workload;

namespace Operator.Tests;

/// <summary>One member of a <see cref="World"/>; as made it serves, votes and is sealed.</summary>
sealed class MemberBuilder(int number)
{
    public int Number { get; } = number;
    public bool HasSet { get; set; } = true;
    public bool HasPod { get; set; } = true;
    public bool HasClaim { get; set; } = true;
    public bool IsListed { get; set; } = true;
    public bool IsLearner { get; set; }
    public bool IsStarted { get; set; } = true;
    public bool Answers { get; set; } = true;
    public bool PodReady { get; set; } = true;
    public bool PodDeleting { get; set; }
    public BootstrapKind BootstrapMode { get; set; } = BootstrapKind.Existing;
    public string? PodImage { get; set; }
    public string? SetImage { get; set; }
    public string SetOwner { get; set; } = "uid-1";
    public string ClusterId { get; set; } = "cafe";
    public int Leader { get; set; } = 1;
    public ulong Applied { get; set; } = 5000;
    public string Version { get; set; } = "3.6.0";
    public V1ContainerState? Container { get; set; }
    public bool? Started { get; set; }
    public bool? ContainerReady { get; set; }

    /// <summary>The condition for which the kubelet calls the pod unready, though its store is ready:
    /// ContainersReady, or a readiness gate.</summary>
    public string? WaitsFor { get; set; }
    public TimeSpan? UnreadyFor { get; set; }
    public TimeSpan? ReadyFor { get; set; }
    public TimeSpan? DeletingFor { get; set; }
    public long? GraceSeconds { get; set; }
    public TimeSpan? PodAge { get; set; }
    public TimeSpan? SetAge { get; set; }
    public SimulatedExit? LastExit { get; set; }
    public string? ClaimPhase { get; set; }

    /// <summary>What its claim says is to become of it.</summary>
    public string? Removed { get; set; }

    /// <summary>Of the cluster whose data its volume holds; null when that is the present one.</summary>
    public string? Token { get; set; }
    public TimeSpan? ClaimAge { get; set; }
    public string? ClaimSize { get; set; }
    public string? ClaimClass { get; set; }
    public string? ClaimCapacity { get; set; }
    public V1PodCondition? Scheduled { get; set; }

    /// <summary>The member has a StatefulSet and a pod that is on its way.</summary>
    public void Starting()
    {
        PodReady = false;
        Answers = false;
    }

    /// <summary>Only a place in the member list, as right after MemberAdd.</summary>
    public void OnlyAdded()
    {
        (HasSet, HasPod, HasClaim, IsLearner, IsStarted, Answers) = (false, false, false, true, false, false);
    }

    /// <summary>Sealed, and its disk is empty: the store says so and ends.</summary>
    public void LosesItsDisk()
    {
        WaitsWith("CrashLoopBackOff", "back-off");
        LastExit = SimulatedExit.DataMissing;
        UnreadyFor = TimeSpan.FromSeconds(3);
    }

    /// <summary>The kubelet is silent: the last it said was that the container was ready; that the pod is not any more
    /// says the node controller.</summary>
    public void LosesItsNode(int seconds)
    {
        Starting();
        (Started, ContainerReady, UnreadyFor) = (true, true, TimeSpan.FromSeconds(seconds));
    }

    public void WaitsWith(string reason, string message)
    {
        Starting();
        Container = new V1ContainerState
        {
            Waiting = new V1ContainerStateWaiting { Reason = reason, Message = message },
        };
    }

    public ListedMember Listed(string cluster)
    {
        var name = new MemberName(cluster, Number);
        return new ListedMember(name, (ulong)Number, [name.PeerUrl(World.Namespace)], IsLearner, IsStarted);
    }

    public MemberReport Report() =>
        new((ulong)Number, ClusterId, (ulong)Leader, IsLearner, Version, Applied, Applied, Term: 2);

    public V1StatefulSet Set(StoreCluster cluster, MemberList? membership, string token, string defaultImage)
    {
        var set = MemberStatefulSet.Build(
            Planner.Features,
            cluster,
            Name(cluster),
            Held(cluster, membership),
            token,
            SetImage ?? StoreImage.Of(cluster.Spec, defaultImage)
        );
        set.Metadata.Uid = $"set-{Number}";
        set.Metadata.CreationTimestamp = World.Now - SetAge;
        set.Metadata.OwnerReferences[0].Uid = SetOwner;
        return set;
    }

    public V1Pod Pod(StoreCluster cluster, MemberList? membership, string token, string defaultImage)
    {
        var image = PodImage ?? SetImage ?? StoreImage.Of(cluster.Spec, defaultImage);
        var template = MemberStatefulSet
            .Build(Planner.Features, cluster, Name(cluster), Held(cluster, membership), token, image)
            .Spec.Template;
        if (WaitsFor is { } gate and not "ContainersReady")
            template.Spec.ReadinessGates = [new V1PodReadinessGate { ConditionType = gate }];
        return new V1Pod
        {
            Metadata = new V1ObjectMeta
            {
                Name = Name(cluster).Pod,
                Uid = $"pod-{Number}",
                Labels = template.Metadata.Labels,
                Annotations = template.Metadata.Annotations,
                DeletionTimestamp =
                    PodDeleting || DeletingFor is not null ? World.Now - (DeletingFor ?? TimeSpan.Zero) : null,
                DeletionGracePeriodSeconds = GraceSeconds,
                CreationTimestamp = World.Now - PodAge,
            },
            Spec = template.Spec,
            Status = new V1PodStatus
            {
                Conditions =
                [
                    Scheduled ?? new V1PodCondition { Type = "PodScheduled", Status = "True" },
                    new V1PodCondition
                    {
                        Type = "Ready",
                        Status = PodReady ? "True" : "False",
                        LastTransitionTime = World.Now - (UnreadyFor ?? ReadyFor),
                    },
                    .. WaitsFor is { } awaited
                        ? [new V1PodCondition { Type = awaited, Status = "False" }]
                        : Array.Empty<V1PodCondition>(),
                ],
                ContainerStatuses =
                [
                    new V1ContainerStatus
                    {
                        Name = "store",
                        State = Container,
                        LastState = LastExit is null
                            ? null
                            : new V1ContainerState
                            {
                                Terminated = new V1ContainerStateTerminated
                                {
                                    ExitCode = LastExit.Code,
                                    Message = LastExit.Message,
                                },
                            },
                        Started = Started ?? PodReady,
                        Ready = ContainerReady ?? PodReady,
                        RestartCount = 3,
                    },
                ],
            },
        };
    }

    public V1PersistentVolumeClaim Claim(StoreCluster cluster) =>
        new()
        {
            Metadata = new V1ObjectMeta
            {
                Name = Name(cluster).Claim,
                Uid = $"claim-{Number}",
                ResourceVersion = "7",
                Labels = Labels.OfClaim(Name(cluster)),
                CreationTimestamp = World.Now - ClaimAge,
                Annotations = (
                    VolumeIdentity.Of(cluster, Token ?? cluster.Status?.ClusterToken ?? "token") with
                    {
                        Removed = Removed,
                    }
                )
                    .ToAnnotations()
                    .Where(annotation => annotation.Value is not null)
                    .ToDictionary(annotation => annotation.Key, annotation => annotation.Value!),
            },
            Spec = ClaimSize is null
                ? null
                : new V1PersistentVolumeClaimSpec
                {
                    StorageClassName = ClaimClass,
                    Resources = new V1VolumeResourceRequirements { Requests = Storage(ClaimSize) },
                },
            Status = new V1PersistentVolumeClaimStatus
            {
                Phase = ClaimPhase,
                Capacity = ClaimCapacity is null ? null : Storage(ClaimCapacity),
            },
        };

    static Dictionary<string, ResourceQuantity> Storage(string size) =>
        new() { ["storage"] = new ResourceQuantity(size) };

    MemberName Name(StoreCluster cluster) => new(cluster.Metadata.Name, Number);

    BootstrapMode Held(StoreCluster cluster, MemberList? membership) =>
        BootstrapMode switch
        {
            BootstrapKind.Form => Core.Model.BootstrapMode.Form(Name(cluster), World.Namespace),
            BootstrapKind.Join when membership is not null => Core.Model.BootstrapMode.Join(
                membership,
                World.Namespace
            ),
            BootstrapKind.Join => new BootstrapMode(BootstrapKind.Join, "unread"),
            _ => Core.Model.BootstrapMode.Existing(Name(cluster), World.Namespace),
        };
}
