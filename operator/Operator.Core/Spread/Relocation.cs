using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Spread;

/// <summary>
/// Selects a member of a crowded domain for replacement. Unlike deleting its pod, this also moves a local or zonal
/// volume, and the cluster keeps all its voters in the meantime.
/// </summary>
/// <remarks>
/// Kubernetes spreads pods only when it schedules them. For example, the successor of a member on three nodes must
/// share a node, and the old member's node is empty afterward.
/// </remarks>
static class Relocation
{
    /// <summary>How long the successor may take to start. Until the attempt ends, it delays all updates.</summary>
    static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(5);

    /// <summary>The delay after the first attempt. It doubles, because each attempt copies the database.</summary>
    static readonly TimeSpan RetryDelay = TimeSpan.FromMinutes(10);

    const int MaxDoublings = 7;

    /// <summary>Returns the member that is being relocated, if any.</summary>
    public static MemberHealth? Current(Diagnosis diagnosis) =>
        diagnosis.Find(diagnosis.View.Status.Journal?.Relocation?.Member) is { Listed: not null } member
            ? member
            : null;

    public static Decision? Reconcile(Diagnosis diagnosis)
    {
        var last = diagnosis.View.Status.Journal?.Relocation;
        if (last is { Member: not null })
            return HasEnded(diagnosis) ? new RecordRelocation(last with { Member = null }) : null;
        if (!IsIdle(diagnosis))
            return null;
        if (Crowding.Find(diagnosis) is not { } crowding)
            return last is null ? null : new RecordRelocation(Relocation: null);
        if (!crowding.HasRoom || !IsDue(diagnosis.View, last))
            return null;
        var member = crowding.Members.MaxBy(member =>
            (Crowding.Neighbors(diagnosis, member), member.Name != diagnosis.Leader?.Name, member.Name.Number)
        )!;
        return new RecordRelocation(
            new RelocationStatus
            {
                Member = member.Name.ToString(),
                Attempts = (last?.Attempts ?? 0) + 1,
                StartedAt = diagnosis.View.ObservedAt,
            }
        );
    }

    /// <summary>Returns the Degraded condition of a cluster with a crowded domain, or <c>null</c>.</summary>
    public static ConditionValue? Describe(Diagnosis diagnosis)
    {
        if (Crowding.Find(diagnosis) is not { } crowding)
            return null;
        var view = diagnosis.View;
        var command =
            $"'kubectl storecluster replace-member {view.Name} {crowding.Members[^1].Name} -n {view.Namespace}'";
        var remedy =
            view.Nodes is null ? $"the operator cannot list nodes; if one is free, run {command}"
            : !crowding.HasRoom ? "no other node is available; add or uncordon one"
            : view.Spec.Healing.Mode == HealingSpec.Manual ? $"spec.healing.mode is Manual, so run {command}"
            : view.Status.Journal?.Relocation is { Member: null }
                ? "a replacement did not help and will be repeated; check that another node has free capacity"
            : "one of them will be replaced";
        return ConditionValue.True(SpreadReasons.NotSpread, $"{crowding.Message}; {remedy}");
    }

    static bool IsIdle(Diagnosis diagnosis) =>
        diagnosis.Operation is null
        && diagnosis.Members.Count == diagnosis.View.Spec.Replicas
        && diagnosis.Members.All(member => member is { Ready: true, Outdated: false });

    static bool HasEnded(Diagnosis diagnosis) =>
        diagnosis.Operation switch
        {
            { Kind: Operations.Add } add => diagnosis.Find(add.Member)?.Listed is not { Started: true }
                && diagnosis.View.ObservedAt - add.StartedAt >= StartTimeout,
            null => Current(diagnosis) is null || (IsIdle(diagnosis) && Crowding.Find(diagnosis) is null),
            _ => false,
        };

    /// <summary>The first attempt waits as for a lost node, because node maintenance often moves pods back.</summary>
    static bool IsDue(ClusterView view, RelocationStatus? last) =>
        view.Spec.Healing is { Mode: HealingSpec.Automatic, NodeLostAfterSeconds: var delay }
        && Conditions.Find(view.Status.Conditions, ConditionTypes.Degraded)?.LastTransitionTime is { } since
        && view.ObservedAt >= since.AddSeconds(delay)
        && (
            last is null
            || view.ObservedAt >= last.StartedAt + RetryDelay * (1 << Math.Clamp(last.Attempts - 1, 0, MaxDoublings))
        )
        && UpdateWindows.DeclineIfClosed(view) is null;
}

public sealed record RecordRelocation(RelocationStatus? Relocation) : Step.Journal("spreading the members")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            Journal = JournalStatus.Modify(status.Journal, journal => journal with { Relocation = Relocation }),
        };
}
