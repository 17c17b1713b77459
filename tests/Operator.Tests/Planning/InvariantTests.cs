using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Core;
using Operator.Core.Membership;
using Operator.Core.Model;
using Operator.Core.Network;
using Operator.Core.Status;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Checks the invariants that every step must satisfy, for random combinations of member states, operations, quorum and
/// spec changes.
/// </summary>
[Tier2]
[AlsoInSoak(Shard.OperatorWalks)]
public sealed class InvariantTests
{
    sealed record TestCase(
        int Members,
        int DesiredMembers,
        int Leader,
        int[] States,
        int[] Ages,
        string? Operation,
        int OperationMember,
        bool Quorum,
        bool Heals,
        bool NewImage
    );

    static readonly string?[] OperationKinds = [null, null, Operations.Add, Operations.Remove];

    static TestCase Generate(Random random) =>
        new(
            Members: random.Next(1, 8),
            DesiredMembers: 2 * random.Next(4) + 1,
            Leader: random.Next(1, 8),
            States: [.. Enumerable.Range(0, 7).Select(_ => random.Next(16))],
            Ages: [.. Enumerable.Range(0, 7).Select(_ => random.Next(301))],
            Operation: OperationKinds[random.Next(OperationKinds.Length)],
            OperationMember: random.Next(1, 9),
            Quorum: random.Next(4) != 0,
            Heals: random.Next(2) == 0,
            NewImage: random.Next(2) == 0
        );

    static void ForEachCase(Action<TestCase> check) =>
        Seeds.Run(Seeds.For(fixedCount: 200, newCount: 100, soakCount: 3_000), seed => check(Generate(new(seed))));

    [Fact]
    public void Every_step_makes_a_single_change_and_preserves_quorum() =>
        ForEachCase(testCase =>
        {
            var diagnosis = Planner.Diagnose(View(testCase));
            var step = Planner.Decide(diagnosis).Step;
            // Membership changes require a member list that was read from the store.
            if (step is AddLearner or PromoteLearner or RemoveMember or MoveLeader)
                Assert.NotNull(diagnosis.View.Membership);
            switch (step)
            {
                case RemoveMember remove:
                    AssertRemoval(diagnosis, remove);
                    break;
                case AddLearner:
                    AssertAddition(diagnosis);
                    break;
                case PromoteLearner promote:
                    AssertPromotion(diagnosis, promote);
                    break;
                case Step.DeletePod delete:
                    AssertRestart(diagnosis, delete);
                    break;
                case Step.DeleteClaim delete:
                    AssertClaimDeletion(diagnosis, delete);
                    break;
                case Step.StartOperation start:
                    AssertOperationStart(diagnosis, start);
                    break;
                case Step.StartRemoval:
                    Assert.True(diagnosis.Operation is null or { Kind: Operations.Add });
                    break;
                case Step.Apply { Object: V1StatefulSet set }:
                    AssertTemplate(diagnosis, set);
                    break;
            }
        });

    [Fact]
    public void Planning_and_status_reporting_are_deterministic() =>
        ForEachCase(testCase =>
        {
            var (first, second) = (Planner.Diagnose(View(testCase)), Planner.Diagnose(View(testCase)));
            var (one, other) = (Planner.Decide(first), Planner.Decide(second));
            Assert.Equal(one.Rule, other.Rule);
            Assert.Equal(one.Step?.GetType(), other.Step?.GetType());
            Assert.Equal(
                KubernetesJson.Serialize(StatusReport.Build(first, one, null)),
                KubernetesJson.Serialize(StatusReport.Build(second, other, null))
            );
        });

    [Fact]
    public void A_status_that_was_just_written_is_not_written_again() =>
        ForEachCase(testCase =>
        {
            var view = View(testCase);
            var diagnosis = Planner.Diagnose(view);
            var status = StatusReport.Build(diagnosis, Planner.Decide(diagnosis), null);
            var again = Planner.Diagnose(view with { Cluster = view.Cluster with { Status = status } });
            Assert.Equal(
                KubernetesJson.Serialize(status),
                KubernetesJson.Serialize(StatusReport.Build(again, Planner.Decide(again), null))
            );
        });

    [Fact]
    public void A_member_with_a_different_cluster_ID_halts_all_steps() =>
        ForEachCase(testCase =>
        {
            var view = View(testCase);
            if (view.Reports.Count == 0)
                return;
            var (name, report) = view.Reports.First();
            var reports = view.Reports.ToDictionary(
                pair => pair.Key,
                pair => pair.Key == name ? report with { ClusterId = "beef" } : pair.Value
            );
            Assert.Null(Planner.Decide(Planner.Diagnose(view with { Reports = reports })).Step);
        });

    /// <summary>
    /// Checks that incarnations do not overlap and that a restore destroys nothing before it succeeds. As long as
    /// members of the previous incarnation exist, in any state, the operator creates no object of the new incarnation.
    /// It also retains the volumes of those members and sends them no requests.
    /// </summary>
    [Fact]
    public void A_new_incarnation_starts_only_after_the_previous_members_stop_and_retains_their_volumes() =>
        ForEachCase(testCase =>
        {
            var view = View(testCase);
            var inPlaceRestore = new InPlaceRestoreStatus
            {
                Name = "back",
                Uid = "uid-9",
                RetiredThrough = testCase.Members,
                Retired = [.. view.Claims.Select(claim => claim.Metadata.Name["data-".Length..^2])],
            };
            var status = view.Status with
            {
                ClusterToken = "uid-9",
                Incarnation = 2,
                InPlaceRestore = inPlaceRestore,
                Restore = new RestoreSpec(),
                ClusterId = null,
                BootstrappedAt = null,
                Operation = null,
            };
            var cluster = view.Cluster with { Status = status };
            // The operator does not query members of a previous incarnation.
            var step = Planner
                .Decide(
                    Planner.Diagnose(
                        view with
                        {
                            Cluster = cluster,
                            Services = [PeerService.Build(cluster), ClientService.Build(cluster)],
                            Secrets = [.. view.Secrets.Select(secret => WithToken(secret, status.ClusterToken))],
                            Membership = null,
                            Reports = new Dictionary<MemberName, MemberReport>(),
                        }
                    )
                )
                .Step;
            if (view.StatefulSets.Count + view.Pods.Count > 0)
                Assert.True(step is null or Step.DeleteStatefulSet or Step.DeletePod { Force: true }, $"{step}");
            else
                Assert.True(Assert.IsType<Step.StartOperation>(step).Member.Number > testCase.Members);
        });

    /// <summary>
    /// Returns a copy of the Secret with the given cluster token. Certificates are reused in a new incarnation, and the
    /// operator first updates the token on their Secrets.
    /// </summary>
    static V1Secret WithToken(V1Secret secret, string token)
    {
        var copy = KubernetesJson.Deserialize<V1Secret>(KubernetesJson.Serialize(secret));
        copy.SetAnnotation(Annotations.ClusterToken, token);
        return copy;
    }

    /// <summary>
    /// Checks a member removal. The remaining voters must have a healthy quorum, and the leader must never be removed.
    /// </summary>
    static void AssertRemoval(Diagnosis diagnosis, RemoveMember step)
    {
        var leaving = diagnosis.Find(step.Member.ToString())!;
        Assert.NotEqual(diagnosis.Leader?.Name, leaving.Name);
        Assert.Equal(
            (Operations.Remove, step.Member.ToString()),
            (diagnosis.Operation?.Kind, diagnosis.Operation?.Member)
        );
        if (leaving.Learner)
            return;
        var others = diagnosis.View.Membership!.Members.Count(member => !member.Learner && member.Id != step.Id);
        Assert.True(diagnosis.HealthyVoters.Count(member => member.Name != leaving.Name) >= MemberList.Quorum(others));
    }

    /// <summary>Checks a member addition. No other member may be joining, and every voter must be healthy.</summary>
    static void AssertAddition(Diagnosis diagnosis)
    {
        Assert.True(diagnosis.AllVotersHealthy);
        Assert.DoesNotContain(diagnosis.View.Membership!.Members, member => member.Learner || !member.Started);
        Assert.Equal(Operations.Add, diagnosis.Operation?.Kind);
    }

    /// <summary>Checks that a learner is promoted only after it has caught up.</summary>
    static void AssertPromotion(Diagnosis diagnosis, PromoteLearner step) =>
        Assert.True(
            diagnosis.Find(step.Member.ToString())!.Report!.AppliedIndex + 1000 >= diagnosis.Leader!.Report!.RaftIndex
        );

    /// <summary>
    /// Checks a pod deletion. A pod may be force-deleted only after its member has been removed from the member list. A
    /// ready member may be restarted only if the other members have a quorum without it.
    /// </summary>
    static void AssertRestart(Diagnosis diagnosis, Step.DeletePod step)
    {
        var member = diagnosis.Members.Single(member => member.Pod?.Metadata.Name == step.Pod);
        if (step.Force)
            Assert.Null(member.Listed);
        // A single-voter cluster loses quorum during a restart, but a rolling update must still restart it.
        if (!member.Ready || !member.Voter || diagnosis.Voters.Count() == 1)
            return;
        Assert.True(
            diagnosis.HealthyVoters.Count(other => other.Name != member.Name)
                >= MemberList.Quorum(diagnosis.Voters.Count())
        );
        Assert.True(diagnosis.Leader?.Name != member.Name || diagnosis.HealthyVoters.Count() == 1);
    }

    /// <summary>
    /// Checks that at most one ready member has an untested template, and that no member gets a template that is
    /// failing on another member. Bootstrap mode changes are always allowed.
    /// </summary>
    static void AssertTemplate(Diagnosis diagnosis, V1StatefulSet set)
    {
        var member = diagnosis.Find(set.Metadata.Name)!;
        if (
            member.StatefulSet is null
            || member.HasDesiredTemplate
            || !member.Outdated
            || BootstrapMode.FromAnnotations(member.StatefulSet) != BootstrapMode.FromAnnotations(set)
        )
            return;
        var others = diagnosis.Members.Where(other => other.Name != member.Name).ToList();
        if (
            others.Any(other =>
                other is { Pod: { } pod } && other.RunningTemplate == member.RunningTemplate && PodHealth.IsRunning(pod)
            )
        )
            Assert.DoesNotContain(others, other =>
                other is { Outdated: false, HasDesiredTemplate: true, Pod: { } pod }
                && PodHealth.CannotStart(pod, other.Name)
            );
        if (!member.Ready)
            return;
        Assert.All(diagnosis.Members, one => Assert.True(one.Ready));
        Assert.DoesNotContain(others, other => other is { Outdated: true, HasDesiredTemplate: true });
        Assert.True(diagnosis.Leader?.Name != member.Name || diagnosis.Voters.Count() < 2);
    }

    /// <summary>Checks that a PVC is deleted only after its member has been removed and its pod is gone.</summary>
    static void AssertClaimDeletion(Diagnosis diagnosis, Step.DeleteClaim step)
    {
        Assert.Null(diagnosis.View.Membership!.Find(step.Member));
        Assert.DoesNotContain(diagnosis.View.Pods, pod => pod.Metadata.Name == step.Member.Pod);
        Assert.True(diagnosis.HealthyVoters.Count() >= MemberList.Quorum(diagnosis.Voters.Count()));
    }

    /// <summary>
    /// Checks that member numbers are never reused and that an operation starts only if no other is in progress.
    /// </summary>
    static void AssertOperationStart(Diagnosis diagnosis, Step.StartOperation step)
    {
        Assert.Null(diagnosis.Operation);
        if (step.Kind == Operations.Add && diagnosis.Find(step.Member.ToString()) is not { Learner: true })
            Assert.True(step.Member.Number > diagnosis.View.Status.MemberHighWater);
    }

    static ClusterView View(TestCase testCase)
    {
        var world = new World()
            .Bootstrapped(testCase.Members)
            .Spec(spec =>
                spec with
                {
                    Replicas = testCase.DesiredMembers,
                    Healing = new HealingSpec { Mode = testCase.Heals ? HealingSpec.Automatic : HealingSpec.Manual },
                }
            );
        var leader = Math.Min(testCase.Leader, testCase.Members);
        for (var number = 1; number <= testCase.Members; number++)
        {
            var (state, age) = (testCase.States[number - 1], testCase.Ages[number - 1]);
            world.Member(number, member => SetState(member, state, age, leader, testCase.NewImage));
        }

        if (testCase.Operation is { } operation)
            world.Operation(operation, testCase.OperationMember);
        if (!testCase.Quorum)
            world.NoQuorum();
        return world.View();
    }

    /// <summary>
    /// Puts a member into the given state. Half of the states are healthy, so that many generated clusters have a
    /// quorum that an unsafe step could break.
    /// </summary>
    static void SetState(MemberBuilder member, int state, int age, int leader, bool newImage)
    {
        member.Leader = leader;
        member.ReadyFor = TimeSpan.FromSeconds(age);
        if (newImage && age % 2 == 0)
            member.PodImage = "localhost/store:old";
        if (newImage && age % 4 == 0)
            member.SetImage = "localhost/store:old";
        switch (state)
        {
            case 8:
                member.LoseDisk();
                break;
            case 9:
                member.LoseNode(age);
                break;
            case 10:
                member.WaitingWithReason("CrashLoopBackOff", "exit 1");
                break;
            case 11:
                (member.IsLearner, member.Applied) = (true, (ulong)age * 30);
                break;
            case 12:
                member.AddedToMemberListOnly();
                break;
            case 13:
                (member.HasPod, member.IsResponsive) = (false, false);
                break;
            case 14:
                (member.IsListed, member.IsResponsive, member.HasPod, member.HasSet) = (
                    false,
                    false,
                    age % 2 == 0,
                    age % 3 == 0
                );
                break;
            case 15:
                member.Starting();
                member.DeletingFor = TimeSpan.FromSeconds(age);
                break;
        }
    }
}
