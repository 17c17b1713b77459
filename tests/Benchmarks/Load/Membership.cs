using Grpc.Core;
using Store.Protocol.Etcdserverpb;

namespace Benchmarks;

/// <summary>Adds and removes members in the same way as an operator.</summary>
static class Membership
{
    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    /// <summary>Kills the member's process and removes the member from its cluster.</summary>
    public static async Task RemoveAsync(MemberProcess member, MemberProcess leader, CancellationToken stop)
    {
        var id = (await member.StatusAsync(stop)).Header.MemberId;
        member.Kill();
        await RetryAsync(leader, cluster => cluster.MemberRemoveAsync(new() { ID = id }), stop);
    }

    /// <summary>Adds a learner with an empty data directory and starts it.</summary>
    public static async Task<MemberProcess> AddLearnerAsync(
        LoopbackCluster cluster,
        MemberProcess leader,
        CancellationToken stop
    )
    {
        var (clientPort, peerPort) = (Ports.Allocate(), Ports.Allocate());
        var request = new MemberAddRequest
        {
            IsLearner = true,
            PeerURLs = { $"{new Uri(leader.PeerUrl).Scheme}://127.0.0.1:{peerPort}" },
        };
        var added = await RetryAsync(leader, members => members.MemberAddAsync(request), stop);
        var learner = cluster.Join($"m{cluster.Members.Count}", clientPort, peerPort);
        var all = added.Members.Select(member =>
            $"{(member.Name is "" ? learner.Name : member.Name)}={member.PeerURLs[0]}"
        );
        learner.Start("--initial-cluster", string.Join(',', all));
        return learner;
    }

    public static async Task PromoteAsync(MemberProcess learner, MemberProcess leader, CancellationToken stop)
    {
        var id = (await learner.StatusAsync(stop)).Header.MemberId;
        await RetryAsync(leader, cluster => cluster.MemberPromoteAsync(new() { ID = id }), stop);
    }

    /// <summary>
    /// Waits until the member has caught up with the leader. The member's applied index must reach the applied index
    /// that the leader reported one polling interval earlier.
    /// </summary>
    public static async Task CatchUpAsync(MemberProcess member, MemberProcess leader, CancellationToken stop)
    {
        while (true)
        {
            var targetIndex = (await leader.StatusAsync(stop)).RaftAppliedIndex;
            await Task.Delay(Interval, stop);
            try
            {
                if ((await member.StatusAsync(stop)).RaftAppliedIndex >= targetIndex)
                    return;
            }
            catch (RpcException) when (member.IsRunning && !stop.IsCancellationRequested)
            {
                // The member is not serving yet.
            }
        }
    }

    static async Task<T> RetryAsync<T>(
        MemberProcess leader,
        Func<Cluster.ClusterClient, AsyncUnaryCall<T>> change,
        CancellationToken stop
    )
    {
        while (true)
        {
            try
            {
                return await change(new(leader.Channel));
            }
            catch (RpcException e) when (IsTransient(e.Status.Detail))
            {
                await Task.Delay(Interval, stop);
            }
        }
    }

    /// <summary>
    /// Returns whether the error is transient. Transient errors occur when a member has only just reconnected or the
    /// learner has not caught up yet.
    /// </summary>
    static bool IsTransient(string rejection) =>
        rejection.Contains("unhealthy cluster", StringComparison.Ordinal)
        || rejection.Contains("in sync with leader", StringComparison.Ordinal);
}
