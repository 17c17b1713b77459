using Operator.Api;
using Operator.Core.Bootstrap;
using Operator.Core.Model;

namespace Operator.Core.Restore;

/// <summary>Retires the restored members, and makes the owners of the previous volumes the members again.</summary>
public sealed record CancelRestore(CanceledRestoreStatus Canceled, RetainedData Previous)
    : Step.Journal($"returning to the volumes of {string.Join(", ", Previous.Members)}")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now)
    {
        var resumed = new RecoverStatus(Previous).Record(status, now) with
        {
            ClusterToken = Previous.Mark.Token,
            Restore = null,
            InPlaceRestore = status.InPlaceRestore!.Fallback?.InPlaceRestore,
            CanceledRestore = Canceled,
            MemberHighWater = Canceled.LastMember,
            Operation = null,
            Voters = null,
            RemovedMembers = RemovedMemberStatus.Add(
                [.. status.RemovedMembers?.Where(removed => !HasReturned(removed.Name)) ?? []],
                status.Members?.Select(member => member.Name).Where(name => !HasReturned(name)) ?? [],
                RestoreReasons.Canceled,
                $"StoreRestore {Canceled.Name} was canceled",
                now
            ),
            Backup = null,
            SecondBackup = null,
            // The Secrets may have changed since these volumes were last used.
            Auth = status.Auth is { } auth ? auth with { RootSecretVersion = null, AgentLogin = null } : null,
        };
        return Canceled.MayHaveServed ? new SkipCanceledRevisions().Record(resumed, now) : resumed;
    }

    bool HasReturned(string name) => Previous.Members.Any(member => member.ToString() == name);
}

/// <summary>
/// Records that clients may have seen the canceled restore. The new incarnation number makes a StoreCluster that is
/// applied again prefer the previous volumes to the restored ones.
/// </summary>
public sealed record SkipCanceledRevisions() : Step.Journal("skipping the revisions of the canceled restore")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            CanceledRestore = status.CanceledRestore! with { MayHaveServed = true },
            RevisionFloor = status.CanceledRestore.AboveRevision,
            Incarnation = (status.Incarnation ?? 1) + 1,
        };
}

public sealed record RemoveRevisionFloor() : Step.Journal("the members have raised the revision")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            RevisionFloor = null,
        };
}
