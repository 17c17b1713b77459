using Google.Protobuf;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Errors;
using Operator.Controller.Members;
using Operator.Controller.Observers;
using Operator.Core.Model;
using Operator.Core.Replication;
using Store.Protocol.Replication;

namespace Operator.Controller.Executors;

/// <summary>Sends the requests of spec.replication to the store.</summary>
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
                FollowSource => FollowAsync(view, client, cancellation),
                RemoveLink => client.CancelAsync(WholeCluster, remove: true),
                PromoteStandby promote => client.PromoteAsync(WholeCluster, force: promote.AllowsFailover),
                CancelSwitchover => client.CancelAsync(WholeCluster, remove: false),
                RejoinSource rejoin => client.RejoinAsync(rejoin.Revision),
                _ => throw new InvalidOperationException($"no executor handles {step.GetType().Name}"),
            }
        );
    }

    /// <summary>
    /// Sends the source and its credentials. If a Secret has become unusable since the step was planned, nothing is
    /// sent, and the next reconcile reports the Secret.
    /// </summary>
    async Task<ReconcileError?> FollowAsync(ClusterView view, ReplicationClient client, CancellationToken cancellation)
    {
        if ((await observer.ReadCredentialsAsync(view, cancellation)).Credentials is not { } credentials)
            return null;
        var spec = view.Spec.Replication!.Source!;
        var source = new Source
        {
            Urls = { spec.Endpoints ?? [spec.Backup!.Url!] },
            Endpoint = spec.Backup?.S3?.Endpoint ?? spec.Backup?.Azure?.Endpoint ?? "",
            Region = spec.Backup?.S3?.Region ?? "",
            PathStyle = spec.Backup?.S3?.PathStyle ?? false,
            Version = credentials.Version,
        };
        foreach (var (name, content) in credentials.Files)
            source.Files[name] = ByteString.CopyFrom(content);
        return await client.FollowAsync(WholeCluster, source);
    }
}
