using Operator.Api;
using Operator.Controller.Errors;
using Operator.Core.Model;
using Operator.Core.Replication;
using Store.Protocol.Replication;

namespace Operator.Controller.Members;

/// <summary>
/// Manages a cluster's replication links through one member. An empty tenant name selects the whole cluster. The calls
/// only record a request, so the caller observes the outcome with <see cref="StatusAsync"/>.
/// </summary>
sealed class ReplicationClient(MemberSession member)
{
    /// <summary>Long enough for the member to give up on an unreachable source and report the cause.</summary>
    static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(25);

    /// <summary>Returns either the state or an error.</summary>
    public Task<(ReplicationState? State, MemberError? Error)> StatusAsync() =>
        member.TryAsync<(ReplicationState?, MemberError?)>(
            async () => (Read(await member.Replication.StatusAsync(new(), member.ShortTimeout)), null),
            error => (null, error)
        );

    /// <summary>Creates a link, or replaces its source and credentials.</summary>
    public Task<ReconcileError?> FollowAsync(string tenant, Source source, bool dryRun = false)
    {
        var request = new FollowRequest
        {
            Tenant = tenant,
            Source = source,
            DryRun = dryRun,
        };
        return member.ChangeAsync(async () =>
            await member.Replication.FollowAsync(request, member.Options(ProbeTimeout))
        );
    }

    /// <param name="ignore">The names of the obstacles to ignore. Unknown names have no effect.</param>
    public Task<ReconcileError?> PromoteAsync(
        string tenant,
        bool force = false,
        IReadOnlyList<string>? ignore = null
    ) =>
        member.ChangeAsync(async () =>
            await member.Replication.PromoteAsync(
                new()
                {
                    Tenant = tenant,
                    Force = force,
                    Ignore = { Enum.GetValues<ProblemReason>().Where(reason => ignore?.Contains($"{reason}") == true) },
                },
                member.Options(ProbeTimeout)
            )
        );

    public Task<ReconcileError?> ResumeAsync(string waitId) =>
        member.ChangeAsync(async () =>
            await member.Replication.ResumeAsync(new() { WaitId = waitId }, member.Options(ProbeTimeout))
        );

    public Task<ReconcileError?> CancelAsync(string tenant, bool remove, bool force = false)
    {
        var request = new CancelRequest
        {
            Tenant = tenant,
            Remove = remove,
            Force = force,
        };
        return member.ChangeAsync(async () => await member.Replication.CancelAsync(request, member.LongTimeout));
    }

    /// <summary>Replaces the cluster's data, provided that it is still at the requested revision.</summary>
    public Task<ReconcileError?> RejoinAsync(RejoinSpec rejoin) =>
        member.ChangeAsync(async () =>
            await member.Replication.RejoinAsync(
                new()
                {
                    Revision = rejoin.Revision,
                    InPlace = rejoin.InPlace,
                    AllowUnrelated = rejoin.AllowUnrelated,
                },
                member.Options(ProbeTimeout)
            )
        );

    static ReplicationState Read(ReplicationStatus status) =>
        new(Read(status.Role))
        {
            Revision = Math.Max(0, status.Header.Revision),
            Promotions = [.. status.Epochs.Where(epoch => epoch.Number > 0).Select(Read)],
            Link = status.Cluster is { } link ? Read(link) : null,
            Shadow = status.Cluster is { Link.IsShadow: true } ? ReadShadow(status.Epochs) : null,
            Tenants = [.. status.Tenants.Select(Read)],
            Epoch = checked((long)(status.Latest?.Number ?? 0)),
            PrimarySite = status.Latest is { } latest ? BoundedText.Truncate(latest.Site) : null,
            WaitId = status.WaitId.Length > 0 ? BoundedText.Truncate(status.WaitId) : null,
            Obstacle = Read(status.Readiness?.Obstacles.FirstOrDefault()),
            DivergedAfter = status.DivergedAfter > 0 ? status.DivergedAfter : null,
        };

    static ShadowStatus ReadShadow(IList<Epoch> epochs) =>
        new()
        {
            Timeline = 1 + epochs.Count(epoch => epoch.Cause == EpochCause.NewTimeline),
            Gaps = epochs.Count(epoch => epoch.Cause == EpochCause.Gap),
            LastCopyTime = Time(epochs.LastOrDefault()?.PromotedTimeMs ?? 0),
        };

    static Promotion Read(Epoch epoch) =>
        new(
            checked((long)epoch.Number),
            Math.Max(0, epoch.StartRevision),
            Time(epoch.StartRevisionTimeMs),
            Time(epoch.PromotedTimeMs),
            epoch.Cause == EpochCause.Failover
        );

    static LinkState Read(LinkStatus status)
    {
        var link = status.Link;
        var progress = status.Progress ?? new();
        return new LinkState(Convert<LinkPhase>(link.Stage))
        {
            Tenant = status.Tenant,
            Id = link.Id,
            Goal = Convert<LinkGoal>(link.Intent),
            Attempt = link.Attempt,
            IsFencing = link.IsFencing,
            RejoinsInPlace = link.Consent?.InPlace,
            VerifiedRevision = link.Verification is { Revision: > 0 } verified ? verified.Revision : null,
            Revision = Math.Max(0, progress.Revision),
            RevisionTime = Time(progress.RevisionTimeMs),
            SourceRevision = Math.Max(0, progress.SourceRevision),
            Lag = TimeSpan.FromMilliseconds(Math.Max(0, status.LagMs)),
            CopiedBytes = Math.Max(0, progress.CopiedBytes),
            TotalBytes = Math.Max(0, progress.TotalBytes),
            Problem = Read(progress.Problem),
            SwitchoverFailure = Read(link.SwitchoverFailure),
        };
    }

    /// <summary>A newer store may report a reason that this operator does not know.</summary>
    static LinkProblem? Read(Problem? problem) =>
        problem is null
            ? null
            : new(
                Enum.GetValues<LinkProblemKind>().FirstOrDefault(kind => $"{kind}" == $"{problem.Reason}"),
                BoundedText.Truncate(problem.Message),
                problem.IsIsolated
            );

    static StoreRole Read(ClusterRole role) => Convert<StoreRole>(role);

    /// <summary>Converts by name, and throws for a value that has no counterpart.</summary>
    static T Convert<T>(Enum value)
        where T : struct, Enum =>
        Enum.TryParse<T>(value.ToString(), out var converted) && Enum.IsDefined(converted)
            ? converted
            : throw new InvalidDataException($"unknown {value.GetType().Name} {value}");

    /// <summary>Rounds down to seconds, which is the precision of a status.</summary>
    static DateTime? Time(long milliseconds) =>
        milliseconds > 0 ? DateTime.UnixEpoch.AddSeconds(milliseconds / 1000) : null;
}
