using k8s;
using k8s.Models;

namespace Operator.Core;

/// <summary>Rules that create child objects, and update those that have drifted or are rendered differently.</summary>
static class ObjectRules
{
    public static Decision Services(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        V1Service[] rendered =
        [
            PeerService.Build(view.Cluster),
            ClientService.Build(view.Cluster, Exposure.ClientService(view)),
        ];
        return view.First(rendered.Select(service => Keep(service, view.Services)?.Step).OfType<Step>())
            ?? Decision.NothingToDo;
    }

    /// <summary>Before the first member is made: it would be open to everybody until then.</summary>
    public static Decision Network(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (view.NetworkPolicyPeers is not { } peers)
            return Decision.NothingToDo;
        return view.Spec.Network.Policy == NetworkSpec.None
            ? Remove(view.NetworkPolicies, Names.Network(view.Name))
            : Keep(MemberNetwork.Build(view, peers), view.NetworkPolicies) ?? Decision.NothingToDo;
    }

    public static Decision Budget(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        return view.Spec.Disruption.Budget == DisruptionSpec.None
            ? RemoveBudget(view)
            : Keep(DisruptionBudget.Build(view.Cluster, diagnosis.Voters.Count()), view.Budgets)
                ?? Decision.NothingToDo;
    }

    internal static Decision RemoveBudget(ClusterView view) => Remove(view.Budgets, Names.Budget(view.Name));

    static Decision Remove(IEnumerable<IKubernetesObject<V1ObjectMeta>> live, string name) =>
        live.FirstOrDefault(item => item.Name() == name && item.Metadata.DeletionTimestamp is null) is { } unwanted
            ? new Decision.Act(new Step.Delete(unwanted))
            : Decision.NothingToDo;

    /// <summary>Restarts no pod. A template that needs a restart waits for the member's turn
    /// (<see cref="StagedTemplate"/>).</summary>
    public static Decision StatefulSets(Diagnosis diagnosis) =>
        diagnosis.View.First(
            diagnosis.Members.Select(member => Keep(diagnosis, member)).OfType<Decision.Act>().Select(act => act.Step)
        ) ?? Decision.NothingToDo;

    /// <summary>No act when the member has the StatefulSet that it is to have now.</summary>
    static Decision? Keep(Diagnosis diagnosis, MemberHealth member)
    {
        var view = diagnosis.View;
        // Until somebody can read the list, one that leaves may be the vote that is missing.
        if (
            (member.Health.State == MemberState.Leaving && (member.Set is not null || view.Membership is not null))
            || IsUnwanted(diagnosis, member)
            || (member.Set is null && MemberService.IsAwaited(view, member.Name))
            || (member.Set is null && VolumeRules.IsDisposable(view, member.Claim))
        )
            return null;
        var mode = member.Set is null ? InitialMode(view, member) : DesiredStatefulSet.BootstrapModeOf(view, member);
        if (mode is null)
            return null;
        if (member is { Set: { } held, HasWantedTemplate: false } && Drift.IsOn(held))
            return Keep(StagedTemplate.Previous(diagnosis, member, mode), view.StatefulSets);
        if (StagedTemplate.IsAwaited(diagnosis, member, mode))
            return null;
        var rendered = member.Set is null
            ? StagedTemplate.Again(diagnosis, member, mode)
            : StagedTemplate.Sealing(diagnosis, member, mode);
        if (Keep(rendered, view.StatefulSets) is not { } apply)
            return null;
        // Whoever has a pod keeps a template from which it can come back. Sealing cannot wait for that.
        return
            member is { Set: { } set, Pod: not null, HasWantedTemplate: false }
            && BootstrapMode.Of(set) == mode
            && PodDryRun.Of(view, member, rendered) is { } tried
            ? tried
            : apply;
    }

    /// <summary>It was to be added, and fewer are wanted since. A quota may refuse what it needs, and trying that again
    /// would keep Join from giving it up.</summary>
    internal static bool IsUnwanted(Diagnosis diagnosis, MemberHealth member) =>
        member is { Set: null, Voter: false }
        && diagnosis.View.Membership is not null
        && diagnosis.Operation is { Kind: Operations.Add } operation
        && operation.Member == member.Name.ToString()
        && diagnosis.Voters.Count() >= MembershipRules.Wanted(diagnosis);

    /// <summary>The ticket for a member whose StatefulSet is not there: it was just added, or somebody deleted the
    /// StatefulSet.</summary>
    static BootstrapMode? InitialMode(ClusterView view, MemberHealth member) =>
        member.Listed switch
        {
            { Started: false } => BootstrapMode.Join(view.Membership!, view.Namespace),
            { Started: true } => BootstrapMode.Sealed(member.Name, view.Namespace),
            // Nobody can read the member list: with its volume back, a member that we knew may be what the quorum
            // lacks.
            null
                when view.Membership is null
                    && member.Claim is { } claim
                    && VolumeIdentity.Of(claim) is not { IsRemoved: true } => BootstrapMode.Sealed(
                member.Name,
                view.Namespace
            ),
            null => null,
        };

    /// <summary>Restores the operator's labels on PVCs, pods and Secrets, which it does not write as a whole. Without
    /// them no volume is marked when its member leaves, and no Service leads to the pod.</summary>
    public static Decision Relabel(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        static Step.Inherit? Restore(string kind, V1ObjectMeta metadata, Dictionary<string, string> labels) =>
            metadata.DeletionTimestamp is null
            && labels.Except(metadata.Labels?.AsEnumerable() ?? []).ToList() is [_, ..] lost
                ? new(
                    kind,
                    metadata.Name,
                    metadata.Uid,
                    lost.ToDictionary(label => label.Key, label => (string?)label.Value),
                    new Dictionary<string, string?>()
                )
                {
                    IsDrift = true,
                }
                : null;
        var claims =
            from claim in view.UnlabelledClaims.Concat(diagnosis.Members.Select(member => member.Claim))
            where claim is not null && VolumeIdentity.Of(claim)?.Token == view.Status.ClusterToken
            let member = MemberName.OfClaim(view.Name, claim.Metadata.Name)
            where member is not null
            select Restore("PersistentVolumeClaim", claim.Metadata, Labels.OfClaim(member.Value));
        var pods =
            from pod in view.UnlabelledPods.Concat(view.Pods)
            let member = MemberName.OfPod(view.Name, pod.Metadata.Name)
            where member is not null
            select Restore("Pod", pod.Metadata, Labels.OfMember(member.Value));
        var secrets = view
            .Secrets.Where(view.Manages)
            .Select(secret => Restore("Secret", secret.Metadata, Labels.OfSecret(view.Name, secret.Name())));
        return view.First(claims.Concat(pods).Concat(secrets).OfType<Step>()) ?? Decision.NothingToDo;
    }

    /// <summary>Volumes go with the StoreCluster where spec.storage.retentionPolicy.whenDeleted says so, also those of
    /// a cluster that never formed. That they outlive it is <see cref="VolumeRules.Release"/>'s doing.</summary>
    public static Decision ClaimOwners(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        return view.Spec.DeletesData
            ? view.First(
                diagnosis
                    .Members.Select(member => member.Claim)
                    .OfType<V1PersistentVolumeClaim>()
                    .Where(claim => claim.Metadata.DeletionTimestamp is null && !view.Controls(claim))
                    .Select(claim => new Step.OwnClaim(claim.Metadata.Name, claim.Metadata.Uid, Owned: true))
                    .Concat(SecretRetention.Changes(view, owned: true))
            ) ?? Decision.NothingToDo
            : Decision.NothingToDo;
    }

    /// <summary>Volumes tell whose data they hold; and a wish to change them is answered.</summary>
    public static Decision Claims(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        var mark = VolumeIdentity.Of(view.Cluster, view.Status.ClusterToken!);
        var unmarked = diagnosis.Members.Select(member => Mark(member, mark)).OfType<Step>();
        if (view.First(unmarked.Concat(OfRemoved(diagnosis, mark))) is { } next)
            return next;
        var size = view.Spec.Storage.Size.ToResourceQuantity().ToDecimal();
        foreach (var member in diagnosis.Members)
        {
            if (member.Set?.Spec.VolumeClaimTemplates?.FirstOrDefault() is not { } template)
                continue;
            var held = (member.Claim is null ? null : VolumeRules.Held(member.Claim))
                ?? VolumeRules.Requested(template);
            if (held > size)
            {
                return new Decision.Decline(
                    Reason.StorageUnchangeable,
                    $"spec.storage.size cannot shrink; {member.Name} keeps the volume that it was made with"
                );
            }
        }

        return Decision.NothingToDo;
    }

    /// <summary>Null when the member's claim says what it is to say.</summary>
    static Step.MarkClaim? Mark(MemberHealth member, VolumeIdentity mark)
    {
        // A member that was removed never comes back; its StatefulSet may, in a cache that is behind.
        if (
            member.Claim is not { Metadata.DeletionTimestamp: null } claim
            || VolumeIdentity.Of(claim) is { IsRemoved: true }
            || member.Health.State == MemberState.Leaving
        )
            return null;
        // Until it is seen in the list, a member whose removal was begun may be out of it.
        var begun = member.Listed is null && VolumeIdentity.Of(claim) is { Removed: VolumeIdentity.Leaving };
        var wanted = begun ? mark with { Removed = VolumeIdentity.Leaving } : mark;
        return wanted.IsOn(claim) ? null : new Step.MarkClaim(claim.Metadata.Name, wanted);
    }

    /// <summary>Members leave though Kubernetes refuses to mark their volumes. That is made up for here.</summary>
    static IEnumerable<Step> OfRemoved(Diagnosis diagnosis, VolumeIdentity mark) =>
        from removed in diagnosis.View.Status.RemovedMembers ?? []
        where diagnosis.View.Membership is not null && diagnosis.Find(removed.Name) is null
        from claim in diagnosis.View.Claims
        where
            claim.Metadata.DeletionTimestamp is null
            && claim.Metadata.Name == MemberName.Parse(diagnosis.View.Name, removed.Name)?.Claim
            && VolumeIdentity.Of(claim) is { IsRemoved: false } former
            && former.Token == mark.Token
        select new Step.MarkClaim(
            claim.Metadata.Name,
            mark with
            {
                Removed =
                    removed.Reason == Reason.Repaired
                        ? VolumeIdentity.Repaired
                        : diagnosis.View.Spec.Storage.RetentionPolicy.WhenScaled,
            }
        );

    internal static Decision.Act? Keep<T>(T rendered, IReadOnlyList<T> live)
        where T : IKubernetesObject<V1ObjectMeta>
    {
        var there = live.FirstOrDefault(item => item.Metadata.Name == rendered.Metadata.Name);
        return there is not null && ChildObject.IsCurrent(there, rendered)
            ? null
            : new Decision.Act(new Step.Apply(rendered));
    }
}
