using k8s.Models;
using Operator.Api;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Workload;

namespace Operator.Tests;

/// <summary>
/// Builds one member of a <see cref="World"/>. By default, the member is a ready voter in the Existing bootstrap mode.
/// </summary>
sealed class MemberBuilder(int number)
{
    public int Number { get; } = number;
    public bool HasSet { get; set; } = true;
    public bool HasPod { get; set; } = true;
    public bool HasClaim { get; set; } = true;
    public bool IsListed { get; set; } = true;
    public bool IsLearner { get; set; }
    public bool IsStarted { get; set; } = true;
    public bool IsResponsive { get; set; } = true;
    public bool PodReady { get; set; } = true;
    public bool PodDeleting { get; set; }
    public BootstrapKind BootstrapMode { get; set; } = BootstrapKind.Existing;
    public string? PodImage { get; set; }
    public string? SetImage { get; set; }
    public string SetOwner { get; set; } = "uid-1";
    public string ClusterId { get; set; } = "cafe";
    public int Leader { get; set; } = 1;
    public ulong Applied { get; set; } = 5000;
    public long Revision { get; set; }
    public string Version { get; set; } = "3.6.0";
    public V1ContainerState? Container { get; set; }
    public bool? Started { get; set; }
    public bool? ContainerReady { get; set; }

    /// <summary>
    /// The pod condition that keeps the pod unready even though the store container is ready. It is either
    /// ContainersReady or a readiness gate.
    /// </summary>
    public string? UnmetCondition { get; set; }
    public TimeSpan? UnreadyFor { get; set; }
    public TimeSpan? ReadyFor { get; set; }
    public TimeSpan? DeletingFor { get; set; }
    public long? GraceSeconds { get; set; }
    public TimeSpan? PodAge { get; set; }
    public TimeSpan? SetAge { get; set; }
    public SimulatedExit? LastExit { get; set; }
    public string? ClaimPhase { get; set; }

    /// <summary>The value of the removal annotation on the member's PVC.</summary>
    public string? Removed { get; set; }

    /// <summary>The token of the cluster whose data is on the volume, or <c>null</c> for the current cluster.</summary>
    public string? Token { get; set; }
    public TimeSpan? ClaimAge { get; set; }
    public string? ClaimSize { get; set; }
    public string? ClaimClass { get; set; }
    public string? ClaimCapacity { get; set; }
    public V1PodCondition? Scheduled { get; set; }

    /// <summary>Gives the member a StatefulSet and a pod that is still starting.</summary>
    public void Starting()
    {
        PodReady = false;
        IsResponsive = false;
    }

    /// <summary>
    /// Simulates the state immediately after MemberAdd, in which the member exists only in the member list.
    /// </summary>
    public void AddedToMemberListOnly()
    {
        (HasSet, HasPod, HasClaim, IsLearner, IsStarted, IsResponsive) = (false, false, false, true, false, false);
    }

    /// <summary>
    /// Simulates an empty disk on a member that has already joined: the store reports the missing data and exits.
    /// </summary>
    public void LoseDisk()
    {
        WaitingWithReason("CrashLoopBackOff", "back-off");
        LastExit = SimulatedExit.DataMissing;
        UnreadyFor = TimeSpan.FromSeconds(3);
    }

    /// <summary>
    /// Simulates an unreachable node. The kubelet last reported the container as ready, and the node controller has
    /// since marked the pod as not ready.
    /// </summary>
    public void LoseNode(int seconds)
    {
        Starting();
        (Started, ContainerReady, UnreadyFor) = (true, true, TimeSpan.FromSeconds(seconds));
    }

    public void WaitingWithReason(string reason, string message)
    {
        Starting();
        Container = new V1ContainerState
        {
            Waiting = new V1ContainerStateWaiting { Reason = reason, Message = message },
        };
    }

    public ListedMember ToListedMember(string cluster)
    {
        var name = new MemberName(cluster, Number);
        return new ListedMember(name, (ulong)Number, [name.PeerUrl(World.Namespace)], IsLearner, IsStarted);
    }

    public MemberReport Report() =>
        new((ulong)Number, ClusterId, (ulong)Leader, IsLearner, Applied, Applied, Term: 2) { Revision = Revision };

    public V1StatefulSet Set(StoreCluster cluster, MemberList? membership, string token, string defaultImage)
    {
        var set = MemberStatefulSet.Build(
            Planner.Features,
            cluster,
            Name(cluster),
            BootstrapModeFor(cluster, membership),
            token,
            SetImage ?? StoreImage.Resolve(cluster.Spec, defaultImage)
        );
        set.Metadata.Uid = $"set-{Number}";
        set.Metadata.CreationTimestamp = World.Now - SetAge;
        set.Metadata.OwnerReferences[0].Uid = SetOwner;
        return set;
    }

    public V1Pod Pod(StoreCluster cluster, MemberList? membership, string token, string defaultImage)
    {
        var image = PodImage ?? SetImage ?? StoreImage.Resolve(cluster.Spec, defaultImage);
        var template = MemberStatefulSet
            .Build(Planner.Features, cluster, Name(cluster), BootstrapModeFor(cluster, membership), token, image)
            .Spec.Template;
        if (UnmetCondition is { } gate and not "ContainersReady")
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
                    .. UnmetCondition is { } awaited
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
                Labels = Labels.ForClaim(Name(cluster)),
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

    BootstrapMode BootstrapModeFor(StoreCluster cluster, MemberList? membership) =>
        BootstrapMode switch
        {
            BootstrapKind.Seed => Core.Model.BootstrapMode.Seed(Name(cluster), World.Namespace),
            BootstrapKind.Join when membership is not null => Core.Model.BootstrapMode.Join(
                membership,
                World.Namespace
            ),
            BootstrapKind.Join => new BootstrapMode(BootstrapKind.Join, "unread"),
            _ => Core.Model.BootstrapMode.Existing(Name(cluster), World.Namespace),
        };
}
