using Microsoft.Extensions.Time.Testing;
using Store.Node.Loop;
using Store.Raft;
using Store.Raft.Hosting;
using Store.Raft.Messages;
using Xunit;

namespace Store.Server.Tests;

public sealed class HeartbeatProxyTests
{
    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    readonly FakeTimeProvider time = new();
    readonly List<Message> sent = [];

    [Fact]
    public void The_proxy_sends_heartbeats_for_a_leader_that_is_busy_for_longer_than_the_interval()
    {
        var proxy = CreateProxy(RaftRole.Leader);
        using var timer = time.CreateTimer(_ => proxy.Check(), null, Interval, Interval);
        time.Advance(5 * Interval);
        Assert.Empty(sent);

        proxy.Begin();
        time.Advance(3 * Interval);
        Assert.Equal([new NodeId(2), new NodeId(3)], sent.Select(message => message.To).Distinct());
        Assert.All(sent, message => Assert.IsType<Message.Heartbeat>(message));

        proxy.End();
        sent.Clear();
        time.Advance(5 * Interval);
        Assert.Empty(sent);
    }

    [Fact]
    public void The_proxy_sends_heartbeat_replies_for_a_busy_follower_for_a_limited_time()
    {
        var proxy = CreateProxy(RaftRole.Follower);
        using var timer = time.CreateTimer(_ => proxy.Check(), null, Interval, Interval);
        proxy.Begin();
        time.Advance(3 * Interval);
        Assert.All(sent, message => Assert.Equal(new Message.HeartbeatReply(new(1), new(2), new(7), 0), message));
        Assert.NotEmpty(sent);

        time.Advance(TimeSpan.FromSeconds(10));
        sent.Clear();
        time.Advance(TimeSpan.FromSeconds(10));
        Assert.Empty(sent);
    }

    HeartbeatProxy CreateProxy(RaftRole role) =>
        new(
            time,
            Interval,
            () =>
                new(
                    new(1),
                    role,
                    new(7),
                    new(role == RaftRole.Leader ? 1UL : 2UL),
                    default,
                    default,
                    default,
                    default,
                    default,
                    NodeId.None,
                    new([new(1), new(2), new(3)], []),
                    []
                ),
            sent.AddRange
        );
}
