namespace Chaos.Tests;

/// <summary>The clients of one keyspace.</summary>
sealed class KeyspaceLoad(ChaosCluster cluster, string user, Random random) : IAsyncDisposable
{
    readonly ClientGroup observers = new(cluster, random.Fork());
    readonly JournalWriter journal = new();

    public string User => user;

    public ClientGroup Clients { get; } = new(cluster, random.Fork());

    /// <inheritdoc cref="JournalWriter.Revision"/>
    public long Revision => journal.Revision;

    /// <inheritdoc cref="JournalWriter.ChooseRevision"/>
    public long ChooseRevision(Random choices) => journal.ChooseRevision(choices);

    public async Task StartAsync()
    {
        observers.Start(user, journal.StepAsync);
        await WaitForRevisionAsync(1);
        Clients.Start(user, KeyRequests.WriteAsync);
        Clients.Start(user, KeyRequests.ReadAsync);
        Clients.Start(user, KeyRequests.ReadLocallyAsync);
        Clients.Start(user, LeaseRequests.HoldLeaseAsync);
        Clients.Start(user, LeaseRequests.HoldLockAsync);
        Clients.Start(user, LeaseRequests.HoldLockAsync);
        Clients.Start(user, new Watcher(Keys.Registers).StepAsync);
        Clients.Start(user, new Watcher(Keys.Leased).StepAsync);
    }

    public Task WaitForRevisionAsync(long revision) =>
        Wait.UntilAsync(() => Revision >= revision, description: $"a watcher of {user} reaches revision {revision}");

    /// <summary>Stops the clients, and then requires that leases expire and that every member serves.</summary>
    public async Task FinishAsync()
    {
        await Clients.DisposeAsync();
        await new Client(cluster, user, random).PollAsync<RangeResponse>(
            new RangeRequest(Keys.Leased.Read()) { CountOnly = true },
            leased => leased.Count == 0,
            $"the leases of {user} expire"
        );
        foreach (var host in cluster.Hosts)
        {
            var client = new Client(cluster, user, random) { Home = host };
            await client.RetryAsync(Keys.All.Read());
            await client.RetryAsync(Client.NewPut(Keys.Register(0)));
            await WaitForRevisionAsync(client.Revision);
        }
    }

    public async ValueTask DisposeAsync() =>
        await Task.WhenAll(Clients.DisposeAsync().AsTask(), observers.DisposeAsync().AsTask());
}
