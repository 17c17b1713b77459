namespace Operator.Core;

/// <summary>Describes a step in status messages.</summary>
static class StepText
{
    public static string Of(Step step) =>
        step switch
        {
            Step.Apply apply => $"applying {apply.Object.Kind} {apply.Object.Metadata.Name}",
            Step.CreateCA mint => $"creating a {mint.Side.Word()} CA",
            Step.IssueCertificate issue => $"signing certificate {issue.Wanted.Secret}: {issue.Why}",
            Step.Rotate rotate =>
                $"rotating the {rotate.Side.Word()} CA ({rotate.Rotation.Phase}): {rotate.Rotation.Reason}",
            Step.FinishRotation rotated => $"the {rotated.Side.Word()} CA was rotated",
            Step.DeleteManagedCertificate delete => $"deleting Certificate {delete.Certificate}",
            Step.RefreshPod refresh => $"bringing new certificates to {refresh.Pod}",
            Step.TellSwitchOver { SwitchOver: true } => "taking etcd's place",
            Step.TellSwitchOver => "following etcd",
            Step.DeleteSecret delete => $"deleting Secret {delete.Secret}",
            Step.TryPod attempt => $"asking Kubernetes whether it would make pod {attempt.Pod.Metadata.Name} anew",
            Step.TryVolume attempt =>
                $"asking Kubernetes whether it would take volume claim {attempt.Claim.Metadata.Name}",
            Step.AddLearner add => $"adding {add.Member} as a learner",
            Step.Promote promote => $"promoting {promote.Member}",
            Step.MoveLeader move => $"moving leadership from {move.From} to {move.To}",
            Step.RemoveMember remove => $"removing {remove.Member}",
            Step.DeletePod delete => $"restarting pod {delete.Pod}: {delete.Why}",
            Step.ScaleStatefulSet scale => $"{(scale.Replicas == 0 ? "stopping" : "starting")} {scale.Member}",
            Step.DeleteStatefulSet delete => $"deleting StatefulSet {delete.Member}",
            Step.NoteMonitor => "changing how members are scraped",
            Step.Delete delete => $"deleting {delete.Child.Kind} {delete.Child.Metadata.Name}",
            Step.DeleteClaim delete => $"deleting volume claim {delete.Claim}",
            Step.ResizeClaim resize => $"asking for {resize.Size} for volume claim {resize.Claim}",
            Step.ModifyClaim modify => $"setting VolumeAttributesClass {modify.AttributesClass} on PVC {modify.Claim}",
            Step.Inherit inherit => $"labelling {inherit.Kind} {inherit.Name}",
            Step.OwnClaim own =>
                $"volume claim {own.Claim} will {(own.Owned ? "be deleted" : "stay")} when the StoreCluster is deleted",
            Step.StartOperation start => $"{start.Kind} of {start.Member}",
            Step.StartRemoval start => $"{Operations.Remove} of {start.Member}: {start.Message}",
            Step.FinishOperation or Step.FinishRemoval => "the operation is done",
            Step.RollBack back => $"going back to the last template from which all served: {back.Why}",
            Step.BeginRestoration or Step.ResumeRestoration => "going back to a backup",
            Step.KeepRetired => "keeping the volumes from before the StoreRestore",
            Step.BeginRepair or Step.FinishRepair => "forming the cluster anew from one member",
            Step.LatchFormed => "the cluster has formed",
            Step.CreateLogin create when create.Login == SystemUser.Agents => "giving the backup agents a login",
            Step.GiveAgentsRole or Step.LatchAgents => "giving the backup agents a login",
            Step.DeleteLogin delete when delete.Login == SystemUser.Agents => "deleting the login of the backup agents",
            Step.TakeAuth or Step.CreateLogin or Step.EnableAuth => "turning authentication on",
            Step.GiveClientRole => "creating the user of the client certificate",
            Step.RestoreLogin => $"restoring the user {SystemUser.Operator.User}",
            Step.RenewLogin => $"giving {SystemUser.Operator.User} the password in its new Secret",
            Step.SetRootPassword or Step.LatchRootPassword => "giving root the password in its Secret",
            Step.DisableAuth or Step.DeleteLogin or Step.ReleaseAuth => "turning authentication off",
            Step.MintToken { Kept: { Formed: true } kept } =>
                $"going on with the kept volumes of {string.Join(", ", kept.Members)}",
            Step.Adopt adopt => $"taking back {adopt.Child.Metadata.Name}, which lost its owner",
            Step.MarkClaim mark => $"noting on volume claim {mark.Claim} whose data it holds",
            Step.MintToken or Step.LatchToken => "naming the cluster",
            _ => step.GetType().Name,
        };
}
