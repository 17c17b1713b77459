namespace Operator.Core;

/// <summary>Going back by itself to what served, when an update does not serve (spec.update.onFailure:
/// Rollback).</summary>
/// <remarks>
/// The spec stays as the user wrote it; what members are made from is another matter, kept in status.update:
///   1. every member serves from template a1: status names its spec as stable (<see cref="SpecRevisions"/>);
///   2. the spec changes, the first member restarts from template a2 and does not serve in its time: "a2 failed" goes
///      to status;
///   3. from now on the stable spec's template is the wanted one, so the stuck member is of another and is restarted
///      (RestartStuckPod), and so are those that had been updated before it (Roll); the templates of all others still are a1;
///   4. the spec changes again: its template is not a2, so it is tried.
/// </remarks>
static class Rollback
{
    /// <summary>What members are made from: the wanted spec, or the last one from which all served after an update to
    /// the wanted one has failed.</summary>
    public static (StoreCluster Cluster, string Image) Effective(ClusterView view)
    {
        var wanted = (Sized(view), view.Image);
        return IsInForce(view) ? Stable(view) : wanted;
    }

    /// <summary>With the size of volumes that is in force. Members keep theirs when the spec asks for less, and the
    /// quota follows them. Also with a client mode that the running members are compatible with.</summary>
    static StoreCluster Sized(ClusterView view) =>
        view.Cluster with
        {
            SmallestVolume = VolumeRules.Smallest(view),
            Spec = ClientModes.Compatible(view.Spec, view) with
            {
                Storage = view.Spec.Storage with { Size = VolumeRules.SizeOfNext(view) },
            },
        };

    /// <summary>The wanted StoreCluster with everything that a pod is made from as it was when all served last. Only
    /// where <see cref="IsKnown"/>.</summary>
    public static (StoreCluster Cluster, string Image) Stable(ClusterView view)
    {
        var sized = Sized(view);
        var spec = ClientModes.Compatible(PodsOf(StableSpec(view)!, sized.Spec), view);
        return (sized with { Spec = spec }, view.Status.Update!.StableImage!);
    }

    /// <summary>Whether the current spec asks for the same pods as the stable one.</summary>
    public static bool IsStable(ClusterView view) =>
        StableSpec(view) is { } stable && Fingerprint.Of(PodsOf(stable, view.Spec)) == Fingerprint.Of(view.Spec);

    static StoreClusterSpec? StableSpec(ClusterView view) =>
        SpecRevisions.Read(view, view.Status.Update?.StableRevision);

    /// <summary>Whether all members have ever been ready, and the spec of that time is still available.</summary>
    static bool IsKnown(ClusterView view) =>
        view.Status.Update?.StableImage is not null && StableSpec(view) is not null;

    /// <summary>Names the template from which all served last, where that is not the wanted one.</summary>
    public static string? Former(ClusterView view, string? wanted) =>
        view.Status.Update?.Stable is { } stable && stable != wanted && IsKnown(view) ? stable : null;

    /// <summary>Names the template that members are made from.</summary>
    public static string Render(ClusterView view)
    {
        var (cluster, image) = Effective(view);
        return MemberStatefulSet.TemplateFingerprint(cluster, image, view.Platform);
    }

    /// <summary>Whether larger volumes, as the spec wants them, make another template.</summary>
    public static bool FollowsVolumes(ClusterView view) =>
        !IsInForce(view)
        && Wanted(view)
            != MemberStatefulSet.TemplateFingerprint(
                Sized(view) with
                {
                    SmallestVolume = null,
                },
                view.Image,
                view.Platform
            );

    /// <summary>Whether the spec as it is now has failed and members are made from the stable one.</summary>
    public static bool IsInForce(ClusterView view) =>
        view.Spec.Update.OnFailure == UpdateSpec.Rollback
        && view.Status.Update?.Failed is { } failed
        && IsKnown(view)
        && failed == Wanted(view);

    public static Decision Start(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (view.Spec.Update.OnFailure != UpdateSpec.Rollback || !IsKnown(view) || IsInForce(view))
            return Decision.NothingToDo;
        if (
            diagnosis.Members.FirstOrDefault(member => RestartRules.Overdue(diagnosis, member))
            is not { Loss: null } failed
        )
            return Decision.NothingToDo;
        var wanted = Wanted(view);
        return view.Status.Update!.Stable == wanted
            ? Decision.NothingToDo
            : new Decision.Act(
                new Step.RollBack(
                    wanted,
                    $"{failed.Name} did not serve within {view.Spec.Update.MemberTimeoutSeconds} s of its"
                        + $" restart: {failed.Health.Message}"
                )
            );
    }

    /// <summary>What status keeps of it: the present spec as soon as all serve from it, and a failure for as long as
    /// the spec is the one that failed.</summary>
    /// <remarks>Whatever onFailure says: a StatefulSet that is lost is made from it as well
    /// (<see cref="StagedTemplate.Again"/>).</remarks>
    public static UpdateStatus? Remember(Diagnosis diagnosis, Plan plan)
    {
        var view = diagnosis.View;
        if (diagnosis.InvalidSpec is not null || SpecRevisions.IsFrozen(view) || IsInForce(view))
            return view.Status.Update;
        var kept = view.Status.Update is { Failed: not null } past
            ? past with
            {
                Failed = null,
                Message = null,
            }
            : view.Status.Update;
        if (
            diagnosis.Members is not [{ Wanted: { } wanted }, ..]
            // Until its turn or window comes, a cluster is ready with what it had.
            || diagnosis.Members.Any(member => member.Outdated)
            || ReadyCondition.Judge(diagnosis, plan)
                is not { Status: "True", Reason: not (Reason.Suspended or Reason.FollowingEtcd) }
        )
            return kept;
        return new UpdateStatus
        {
            Stable = wanted,
            StableImage = view.Image,
            StableRevision = SpecRevisions.NameOf(view.Cluster),
        };
    }

    static string Wanted(ClusterView view) =>
        MemberStatefulSet.TemplateFingerprint(Sized(view), view.Image, view.Platform);

    /// <summary>What pods are made from as the first has it, and all else as the second.</summary>
    static StoreClusterSpec PodsOf(StoreClusterSpec pods, StoreClusterSpec others) =>
        others with
        {
            Version = pods.Version,
            Image = pods.Image,
            ImagePullPolicy = pods.ImagePullPolicy,
            Resources = pods.Resources,
            Server = pods.Server,
            Backup = pods.Backup,
            // A removed spec.auth is not rolled back, so neither is the client mode that was to replace it.
            Tls = pods.WantsAuth && !others.WantsAuth ? pods.WithClientMode(others.Tls.Client.Mode).Tls : pods.Tls,
            Spread = pods.Spread,
            Monitoring = pods.Monitoring,
            PodTemplate = pods.PodTemplate,
            InheritedMetadata = pods.InheritedMetadata,
            Services = others.Services with { Members = pods.Services.Members },
        };
}
