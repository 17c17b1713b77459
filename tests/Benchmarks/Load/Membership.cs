using Grpc.Core;
using LocalCluster;
using Store.Protocol.Etcdserverpb;

namespace Benchmarks;

/// <summary>Members come and go as an operator has them do it.</summary>
static class Membership
{
    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    /// <summary>Ends the member's process, and removes it from its cluster.</summary>
    public static async Task RemoveAsync(MemberProcess member, MemberProcess leader, CancellationToken stop)
    {
        var id = (await member.StatusAsync(stop)).Header.MemberId;
        member.Kill();
        await RepeatAsync(leader, cluster => cluster.MemberRemoveAsync(new() { ID = id }), stop);
    }

    /// <summary>Adds a member without data, and starts it.</summary>
    public static async Task<MemberProcess> AddLearnerAsync(
        LoopbackCluster cluster,
        MemberProcess leader,
        CancellationToken stop
    )
    {
        var (clientPort, peerPort) = (Ports.Take(), Ports.Take());
        var request = new MemberAddRequest { IsLearner = true, PeerURLs = { $"http://127.0.0.1:{peerPort}" } };
        var added = await RepeatAsync(leader, members => members.MemberAddAsync(request), stop);
        var learner = cluster.Join("empty", clientPort, peerPort);
        var all = added.Members.Select(member =>
            $"{(member.Name is "" ? learner.Name : member.Name)}={member.PeerURLs[0]}"
        );
        learner.Start("--initial-cluster", string.Join(',', all));
        return learner;
    }

    public static async Task PromoteAsync(MemberProcess learner, MemberProcess leader, CancellationToken stop)
    {
        var id = (await learner.StatusAsync(stop)).Header.MemberId;
        await RepeatAsync(leader, cluster => cluster.MemberPromoteAsync(new() { ID = id }), stop);
    }

    /// <summary>Waits until the member has applied all that the leader had a moment before.</summary>
    public static async Task CatchUpAsync(MemberProcess member, MemberProcess leader, CancellationToken stop)
    {
        while (true)
        {
            var wanted = (await leader.StatusAsync(stop)).RaftAppliedIndex;
            await Task.Delay(Interval, stop);
            try
            {
                if ((await member.StatusAsync(stop)).RaftAppliedIndex >= wanted)
                    return;
            }
            catch (RpcException) when (member.IsRunning && !stop.IsCancellationRequested)
            {
                // It does not serve yet.
            }
        }
    }

    static async Task<T> RepeatAsync<T>(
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
            catch (RpcException e) when (IsTooEarly(e.Status.Detail))
            {
                await Task.Delay(Interval, stop);
            }
        }
    }

    /// <summary>A member has come back a moment ago, or the learner is still behind.</summary>
    static bool IsTooEarly(string refusal) =>
        refusal.Contains("unhealthy cluster", StringComparison.Ordinal)
        || refusal.Contains("in sync with leader", StringComparison.Ordinal);
}
