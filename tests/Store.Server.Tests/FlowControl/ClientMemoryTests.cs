using Store.Rpc.FlowControl;
using Xunit;

namespace Store.Server.Tests;

public sealed class ClientMemoryTests
{
    const int MiB = 1 << 20;

    readonly ClientMemory memory = new(16 * MiB);

    [Fact]
    public void Any_number_of_greedy_clients_leaves_memory_for_a_small_client()
    {
        var greedy = Enumerable.Range(0, 10).Select(_ => Connect(new("greedy"))).ToList();
        for (var step = 0; step < 1_000; step++)
            _ = greedy[step % greedy.Count].TryAdd(64 << 10, MemoryUse.Request);
        Assert.InRange(memory.Bytes, 12 * MiB, 15 * MiB);
        Assert.True(Connect(new("modest")).TryAdd(ConnectionMemory.CallBytes, MemoryUse.LongLived));
    }

    [Fact]
    public void A_client_gets_a_share_of_the_memory_that_the_streams_of_others_have_taken()
    {
        var connections = Enumerable.Range(0, 7).Select(_ => Connect(new("watching"))).ToList();
        foreach (var connection in connections)
            while (connection.TryAdd(64 << 10, MemoryUse.LongLived)) { }
        Assert.InRange(connections[^1].Bytes, 800 << 10, 8 * MiB);
    }

    [Fact]
    public void A_client_whose_watchers_have_reached_their_memory_limit_can_still_send_requests()
    {
        var connection = Connect(new("watcher"));
        while (connection.TryAdd(64 << 10, MemoryUse.LongLived)) { }
        Assert.True(connection.HasCapacity(MemoryUse.Request));
    }

    [Fact]
    public async Task Exceeding_the_limit_closes_the_largest_connection_of_the_largest_client()
    {
        var (greedy, closed) = (new Rpc.FlowControl.Client("greedy"), new TaskCompletionSource());
        Connect(new("other")).Add(6 * MiB);
        Connect(greedy, closed.SetResult).AddBuffer(5 * MiB, BufferUse.Request);
        Connect(greedy).Add(3 * MiB);
        Connect(greedy).Add(3 * MiB);
        await closed.Task.WaitAsync(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken);
        Assert.Equal((12 * MiB, 6 * MiB), (memory.Bytes, greedy.ChargedBytes));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5 * MiB)]
    [InlineData(15 * MiB)]
    public void The_number_of_admitted_requests_does_not_depend_on_how_much_of_their_data_has_arrived(int arrivedBytes)
    {
        var connection = Connect(new("bursting"));
        connection.AddBuffer(arrivedBytes, BufferUse.Request);
        Assert.Equal(168, Enumerable.Range(0, 400).Count(_ => connection.TryAddWindow(64 << 10)));
    }

    [Fact]
    public void Unreserved_request_data_reduces_the_memory_of_other_clients_only_to_their_share()
    {
        Connect(new("bursting")).AddBuffer(13 * MiB, BufferUse.Request);
        var other = Connect(new("other"));
        other.Add(MiB);
        Assert.True(other.HasCapacity(MemoryUse.Request));
        other.Add(2 * MiB);
        Assert.False(other.HasCapacity(MemoryUse.Request));
    }

    [Fact]
    public void The_memory_of_a_connection_moves_to_the_user_who_authenticates_on_it()
    {
        var address = new Rpc.FlowControl.Client("address");
        var owner = address;
        using var connection = new ConnectionMemory(memory, () => owner, _ => { });
        connection.AddBuffer(MiB, BufferUse.Request);
        owner = new Rpc.FlowControl.Client("user");
        connection.Add(MiB);
        Assert.Equal((0, 0), (address.ChargedBytes, address.UnreservedBytes));
        Assert.Equal((2 * MiB, MiB, 2 * MiB), (owner.ChargedBytes, owner.UnreservedBytes, memory.Bytes));
    }

    [Fact]
    public async Task Responses_wait_until_earlier_ones_are_read()
    {
        var connection = Connect(new("slow"));
        var unread = connection.Rent(13 * MiB);
        var capacity = connection.WaitForCapacityAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken);
        Assert.False(capacity.IsCompleted);
        unread.Dispose();
        Assert.True(await capacity);
    }

    [Fact]
    public void Buffers_of_a_closed_connection_no_longer_count()
    {
        var connection = Connect(new("gone"));
        var buffer = connection.Rent(MiB);
        connection.Dispose();
        Assert.Equal(0, memory.Bytes);
        buffer.Dispose();
        Assert.Equal(0, memory.Bytes);
    }

    [Fact]
    public void Calls_that_outlive_their_connection_count_until_they_complete()
    {
        var client = new Rpc.FlowControl.Client("reconnecting");
        var first = Connect(client);
        first.Add(13 * MiB);
        first.Dispose();
        Assert.False(Connect(client).HasCapacity(MemoryUse.Request));
        first.Add(-13 * MiB + 100);
        first.Add(-100);
        Assert.Equal((0, 0), (memory.Bytes, client.ChargedBytes));
    }

    ConnectionMemory Connect(Rpc.FlowControl.Client client, Action? closed = null) =>
        new(memory, () => client, _ => closed?.Invoke());
}
