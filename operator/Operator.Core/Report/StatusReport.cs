using k8s.Models;

namespace Operator.Core;

/// <summary>The status that an observation deserves. It comes before anything is changed, so that a failing change
/// never hides the truth.</summary>
public static class StatusReport
{
    /// <param name="error">What the last step that failed said; null when the last one succeeded.</param>
    public static StoreClusterStatus Build(Diagnosis diagnosis, Plan plan, string? error)
    {
        var view = diagnosis.View;
        var generation = view.Cluster.Metadata.Generation;
        var before = view.Status.Conditions;
        V1Condition Condition(string type, ConditionValue value) =>
            Conditions.Set(before, type, value, generation, view.ObservedAt);
        V1Condition Serving(string type, ConditionValue value) =>
            Condition(type, SuspendedCondition.Over(diagnosis, value));
        var (ready, stalled) = (
            ReadyCondition.Judge(diagnosis, plan),
            StalledCondition.Judge(diagnosis, error ?? RefusedStep.Stalling(view, plan))
        );
        // What was latched (token, id, time, numbers, operation) is carried over, and so is who was removed.
        // All else is said anew.
        var status = view.Status with
        {
            ObservedGeneration = generation,
            Phase = Phase(diagnosis),
            Operator = view.Operator,
            Successor = null,
            Replicas = diagnosis.Members.Count(member => member.Set is not null),
            Selector = $"{Labels.Cluster}={view.Name}",
            ReadyReplicas = diagnosis.HealthyVoters.Count(),
            Voters = diagnosis.View.Membership is null ? view.Status.Voters : diagnosis.Voters.Count(),
            Learners = diagnosis.View.Membership is null
                ? view.Status.Learners
                : diagnosis.Members.Count(member => member.Learner),
            Term =
                view.Reports.Count == 0
                    ? view.Status.Term
                    : Told.Middle(view.Reports.Values.Select(report => (long)report.Term)),
            Leader = diagnosis.Leader?.Name.ToString(),
            Version = view.Reports.Values.Select(report => report.Version).Min(VersionOrder.Instance),
            RestartedAt = RestartRules.Completed(diagnosis) ?? view.Status.RestartedAt,
            Endpoints = Connection.Endpoints(view),
            ClientSecretName = Connection.SecretName(view),
            Members = [.. diagnosis.Members.Take(Membership.MembersMost).Select(member => Member(view, member))],
            Tls = CertificateReport.Build(diagnosis),
            Backup = BackupReport.Build(diagnosis),
            Etcd = EtcdCopiedCondition.Numbers(view),
            Update = Rollback.Remember(diagnosis, plan),
            DefaultImage = view.Formed ? view.TakenDefaultImage : null,
            Survivors = QuorumLostCondition.Survivors(diagnosis),
            KeptVolumes = KeptVolumes.List(diagnosis),
            AcceptedRevision = AcceptedSpec.Revision(diagnosis),
            Blocked = plan.Blocked.Count == 0 ? null : [.. plan.Blocked.Select(Bounded)],
            Conditions =
            [
                Serving(ConditionTypes.Ready, ready),
                Serving(ConditionTypes.Available, AvailableCondition.Judge(diagnosis)),
                Condition(ConditionTypes.Progressing, ProgressingCondition.Judge(diagnosis, plan)),
                Serving(ConditionTypes.Degraded, DegradedCondition.Judge(diagnosis)),
                Serving(ConditionTypes.QuorumHealthy, QuorumHealthyCondition.Judge(diagnosis)),
                Serving(ConditionTypes.AllMembersReady, AllMembersReadyCondition.Judge(diagnosis)),
                Condition(ConditionTypes.IdentityConsistent, IdentityConsistentCondition.Judge(diagnosis)),
                Condition(ConditionTypes.TopologySatisfied, TopologySatisfiedCondition.Judge(diagnosis)),
                Condition(ConditionTypes.Stalled, stalled),
                .. ReconcilingCondition.Judge(diagnosis, ready, stalled) is { } reconciling
                    ? [Condition(ConditionTypes.Reconciling, reconciling)]
                    : Array.Empty<V1Condition>(),
                Condition(ConditionTypes.MembersUpdated, MembersUpdatedCondition.Judge(diagnosis)),
                Condition(ConditionTypes.StorageHealthy, StorageCondition.Judge(diagnosis)),
                Condition(ConditionTypes.AuthReady, AuthReadyCondition.Judge(diagnosis)),
                .. QuorumLostCondition.Judge(diagnosis) is { } quorum
                    ? [Condition(ConditionTypes.QuorumLost, quorum)]
                    : Array.Empty<V1Condition>(),
                .. CertificatesReadyCondition.Judge(diagnosis) is { } certificates
                    ? [Condition(ConditionTypes.CertificatesReady, certificates)]
                    : Array.Empty<V1Condition>(),
                .. BackupReadyCondition.Judge(diagnosis) is { } backups
                    ? [Condition(ConditionTypes.BackupReady, backups)]
                    : Array.Empty<V1Condition>(),
                .. RestoredCondition.Judge(diagnosis) is { } restored
                    ? [Condition(ConditionTypes.Restored, restored)]
                    : Array.Empty<V1Condition>(),
                .. EtcdCopiedCondition.Judge(diagnosis) is { } copied
                    ? [Condition(ConditionTypes.EtcdCopied, copied)]
                    : Array.Empty<V1Condition>(),
                Condition(ConditionTypes.Suspended, SuspendedCondition.Judge(diagnosis)),
                Condition(ConditionTypes.Paused, PausedCondition.Judge(diagnosis, plan)),
            ],
        };
        return MemberNumbers.Add(status, diagnosis);
    }

    static BlockedStatus Bounded(BlockedStatus blocked) => blocked with { Message = BoundedText.Of(blocked.Message!) };

    static string Phase(Diagnosis diagnosis)
    {
        if (diagnosis.View.Cluster.Metadata.DeletionTimestamp is not null)
            return "Deleting";
        if (diagnosis.InvalidSpec is not null)
            return "Invalid";
        if (diagnosis.View.Spec.Paused)
            return "Paused";
        if (diagnosis.View.Spec.Suspend)
            return "Suspended";
        if (!diagnosis.View.Formed && diagnosis.View.Status.Restoration is not null)
            return "Restoring";
        if (diagnosis.View is { Formed: false, Status.ClusterToken: not null, Spec.Bootstrap.Etcd: not null })
            return "Following";
        if (!diagnosis.View.Formed)
            return diagnosis.View.Status.ClusterToken is null ? "Pending" : "Bootstrapping";
        if (diagnosis.View.Membership is null)
            return "Unavailable";
        if (diagnosis.Operation is not null)
            return "Scaling";
        if (diagnosis.Members.Any(member => member.Outdated))
            return "Updating";
        if (diagnosis.Members.Any(member => !member.Ready))
            return "Degraded";
        if (Rollback.IsInForce(diagnosis.View))
            return "RolledBack";
        if (diagnosis.HealthyVoters.Count() != diagnosis.View.Spec.Replicas)
            return "Scaling";
        return StorageCondition.Judge(diagnosis).Reason == Reason.NoSpace ? "Full" : "Running";
    }

    static MemberStatus Member(ClusterView view, MemberHealth member) =>
        new()
        {
            Name = member.Name.ToString(),
            MemberId = (member.Listed?.Id ?? member.Report?.MemberId)?.ToString("x"),
            Role =
                member.Listed is null ? null
                : member.Learner ? "Learner"
                : "Voter",
            State = member.Health.State.ToString(),
            Pod = member.Pod?.Metadata.Name,
            Node = member.Pod?.Spec?.NodeName,
            Zone = TopologySatisfiedCondition.ZoneOf(view.Spec, member.Pod),
            Claim = member.Claim?.Metadata.Name,
            ExternalAddress = view.Spec.Services.Members is null
                ? null
                : MemberService.Seen(view, member.Name) ?? MemberService.AddressOf(view.Cluster, member.Name),
            Restarts = member
                .Pod?.Status?.ContainerStatuses?.FirstOrDefault(container => container.Name == "store")
                ?.RestartCount,
            Version = member.Report?.Version,
            Reason = member.Ready ? null : member.Health.Reason,
            Message = member.Health.Message.Length > 0 ? member.Health.Message : null,
        };
}

/// <summary>3.10.0 is more than 3.9.0; text that is no version sorts before all that are.</summary>
sealed class VersionOrder : IComparer<string>
{
    public static readonly VersionOrder Instance = new();

    public int Compare(string? x, string? y)
    {
        var left = Version.TryParse(x?.Split('-')[0], out var parsedLeft) ? parsedLeft : null;
        var right = Version.TryParse(y?.Split('-')[0], out var parsedRight) ? parsedRight : null;
        return left == right ? string.CompareOrdinal(x, y) : Comparer<Version>.Default.Compare(left, right);
    }
}
