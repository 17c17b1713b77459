using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Workload;
using Store.Protocol;

namespace Operator.Core.Upgrade;

/// <summary>
/// Checks in a separate pod that a requested image supports the cluster's feature level and backup settings, and then
/// makes it the <see cref="AcceptedImage"/>. The check uses the last known level, so it also works while the cluster is
/// down.
/// </summary>
static class ImageCheck
{
    const string SkipAdvice = "set spec.update.skipImageCheck to update without the check";

    public static Decision? Reconcile(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        var desired = DesiredPod(view);
        var pod = view.ImageCheckPod;
        if (pod is { Metadata.DeletionTimestamp: null } && !IsCurrent(pod, desired))
            return new Step.Delete(pod);
        if (!view.IsImagePending || view.Spec.Suspend)
            return null;
        if (desired is null ? IsLevelUnknowable(diagnosis) : HasPassed(pod, desired))
            return new AcceptImage(view.RequestedImage);
        return desired is not null && pod is null ? new Step.Apply(desired) : Evaluate(view);
    }

    /// <summary>Returns why the requested image is not in effect, or <c>null</c> if it is.</summary>
    public static Decision.Decline? Evaluate(ClusterView view)
    {
        if (!view.IsImagePending)
            return null;
        var image = $"image {view.RequestedImage}";
        if (DesiredPod(view) is not { } desired)
            return new(UpgradeReasons.CheckingImage, $"waiting for the cluster's feature level, to check {image}");
        if (view.ImageCheckPod is { } pod && IsCurrent(pod, desired))
            return Describe(view, pod, image);
        return
            view.RejectedSteps.GetValueOrDefault(new Step.Apply(desired).Identity()) is { IsPersistent: true } rejected
            ? new(
                UpgradeReasons.ImageCheckFailed,
                $"cannot check {image}: {rejected.Message}. Fix this, or {SkipAdvice}"
            )
            : Checking(desired, image);
    }

    static Decision.Decline Describe(ClusterView view, V1Pod pod, string image) =>
        CheckPod.StateOf(pod, ContainerNames.Store) switch
        {
            { Terminated.ExitCode: 0 } => Checking(pod, image),
            { Terminated.ExitCode: (int)ExitCode.DataIncompatible }
                when BackupSupport.RequiredLevel(view.Spec.Backup) > view.FeatureLevel => new(
                UpgradeReasons.ImageIncompatible,
                $"{image} does not support {BackupSupport.NewerSetting(view.Spec.Backup)} and is not rolled out; to use"
                    + " this image, remove that setting"
            ),
            { Terminated: { ExitCode: (int)ExitCode.DataIncompatible } exit } => new(
                UpgradeReasons.ImageIncompatible,
                $"{image} cannot read the cluster's data and is not rolled out{PodHealth.Tail(exit.Message)}"
            ),
            { Terminated: { } exit } => Failed(pod, image, $"exit code {exit.ExitCode}{PodHealth.Tail(exit.Message)}"),
            // The kubelet's message is omitted, because it changes with every retry.
            { Waiting: { } wait } when PodHealth.IsPullFailure(wait) => new(
                Reason.ImagePullFailed,
                $"{image} cannot be pulled and is not rolled out; see 'kubectl describe pod {pod.Name()} -n"
                    + $" {pod.Namespace()}'. If the name is wrong, correct spec.image or the chart's"
                    + " defaults.storeImage"
            ),
            _ when pod.Status?.Phase == "Failed" => Failed(pod, image, pod.Status.Message ?? pod.Status.Reason),
            _ => Checking(pod, image),
        };

    static Decision.Decline Checking(V1Pod pod, string image) =>
        new(UpgradeReasons.CheckingImage, $"waiting for pod {pod.Name()} to check {image}");

    static Decision.Decline Failed(V1Pod pod, string image, string? cause) =>
        new(
            UpgradeReasons.ImageCheckFailed,
            $"cannot check {image} ({cause}). Correct the image, delete pod {pod.Name()} to try again, or {SkipAdvice}"
        );

    static V1Pod? DesiredPod(ClusterView view) =>
        view is { IsImagePending: true, Spec.Suspend: false, FeatureLevel: { } level }
            ? ImageCheckPod.Build(view, Math.Max(level, BackupSupport.RequiredLevel(view.Spec.Backup)))
            : null;

    static bool IsCurrent(V1Pod pod, V1Pod? desired) =>
        desired is not null
        && pod.GetAnnotation(Annotations.ImageCheck) == desired.GetAnnotation(Annotations.ImageCheck);

    static bool HasPassed(V1Pod? pod, V1Pod desired) =>
        pod is not null
        && IsCurrent(pod, desired)
        && CheckPod.StateOf(pod, ContainerNames.Store) is { Terminated.ExitCode: 0 };

    /// <summary>
    /// Returns whether waiting would not reveal the level, because the cluster is new or cannot start. Another image
    /// may then be the only remedy, and a member exits without changing data that it cannot read.
    /// </summary>
    static bool IsLevelUnknowable(Diagnosis diagnosis) =>
        diagnosis.View.Membership is null
        && (
            diagnosis.Members.Any(member => member.Health.CannotStart)
            || diagnosis.Members.All(member =>
                member.StatefulSet is null
                || BootstrapMode.FromAnnotations(member.StatefulSet) is { Kind: BootstrapKind.Seed }
            )
        );
}
