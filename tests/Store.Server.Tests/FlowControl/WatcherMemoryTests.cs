using Store.Rpc.FlowControl;
using Xunit;

namespace Store.Server.Tests;

public sealed class WatcherMemoryTests
{
    const long MiB = 1 << 20;

    readonly ClientMemory clients = new(16 * MiB);
    readonly WatcherMemory watchers = new() { Limit = () => 100 * MiB };
    readonly TaskCompletionSource<string> closed = new();

    [Fact]
    public void Watchers_are_charged_to_their_client_only_for_what_cannot_be_lent()
    {
        using var connection = Connect("a");
        var account = watchers.Open(connection);

        account.Resize(100 * MiB);
        Assert.True(connection.HasCapacity(MemoryUse.LongLived));
        account.Resize(110 * MiB);
        Assert.False(connection.HasCapacity(MemoryUse.LongLived));
        Assert.Equal((100 * MiB, 10 * MiB), (watchers.LentBytes, clients.Bytes));
        account.Resize(0);
        Assert.Equal((0, 0), (watchers.LentBytes, clients.Bytes));
    }

    [Fact]
    public async Task A_recall_closes_the_connection_of_the_largest_borrower()
    {
        using var small = Connect("small");
        using var large = Connect("large");
        watchers.Open(small).Resize(20 * MiB);
        watchers.Open(large).Resize(70 * MiB);

        watchers.Limit = () => 40 * MiB;
        watchers.Recall();

        Assert.Equal("large", await closed.Task.WaitAsync(Wait.DefaultTimeout, TestContext.Current.CancellationToken));
        Assert.Equal((40 * MiB, 0), (watchers.LentBytes, small.Bytes));
    }

    ConnectionMemory Connect(string name)
    {
        var client = new Rpc.FlowControl.Client(name);
        return new ConnectionMemory(clients, () => client, _ => closed.TrySetResult(name));
    }
}
