using k8s.Models;
using Operator.Api;
using Operator.Controller.Errors;
using Operator.Controller.Observers;
using Operator.Core.Replication;

namespace Operator.Controller.Executors;

/// <summary>Sends the requests of spec.replication and spec.shadow to the store.</summary>
sealed class ReplicationExecutor(ReplicationObserver observer)
{
    const string WholeCluster = "";

    public async Task<ReconcileError?> ExecuteAsync(
        ObjectWriter writer,
        ReplicationChange step,
        CancellationToken cancellation
    )
    {
        var view = writer.View;
        // A failover and a rejoin lose data, so a request that the user has withdrawn must not run from a stale cache.
        var (live, error) = await writer.GetAsync<StoreCluster>(view.Name);
        if (live is null || live.Uid() != view.Cluster.Uid() || live.Generation() != view.Cluster.Generation())
            return error;
        if (observer.Connect(view, cancellation) is not { } client)
            return new NoMemberAvailableError();
        return await (
            step switch
            {
                RemoveLink => client.CancelAsync(WholeCluster, remove: true, force: true),
                PromoteStandby promote => client.PromoteAsync(
                    WholeCluster,
                    promote.AllowsFailover,
                    view.Spec.Replication?.Promotion?.Ignore
                ),
                ResumePrimary resume => client.ResumeAsync(resume.WaitId),
                CancelSwitchover => client.CancelAsync(WholeCluster, remove: false),
                RejoinSource rejoin => client.RejoinAsync(rejoin.Request),
            }
        );
    }
}
