namespace Chaos.Tests;

/// <summary>Runs concurrent clients. Disposing the group waits until each has finished its current step.</summary>
sealed class ClientGroup(ChaosCluster cluster, Random random) : IAsyncDisposable
{
    readonly List<Task> clients = [];
    volatile bool isStopping;

    public void Start(string user, Func<Client, Task> step, Host? home = null)
    {
        var client = new Client(cluster, user, random.Fork()) { Home = home };
        clients.Add(Task.Run(RunAsync));

        async Task RunAsync()
        {
            while (!isStopping)
                await step(client);
        }
    }

    public async ValueTask DisposeAsync()
    {
        isStopping = true;
        await Task.WhenAll(clients);
    }
}
