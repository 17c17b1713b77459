namespace Chaos.Tests;

/// <summary>What one execution of a fault works with.</summary>
sealed record Injection(string Name, ChaosCluster Cluster, Load Load, Random Random)
{
    /// <summary>The administrator. Its retries do not change the decisions of <see cref="Random"/>.</summary>
    public Client Root { get; } = new(Cluster, Users.Root, Random.Fork());

    public Client ClientOf(KeyspaceLoad keyspace) => new(Cluster, keyspace.User, Random.Fork());

    public void Note(string text) => Cluster.History.Note($"{Name}: {text}");

    /// <summary>Waits for a time that is often shorter than an election, and often longer than a lease.</summary>
    public Task HoldAsync() => Random.OneIn(3) ? Random.DelayAsync(0, 1) : Random.DelayAsync(1, 5);

    public async Task<Host> ChooseHostAsync() => (await ChooseAsync(1))[0];

    /// <summary>Chooses a minority, or occasionally any number of hosts.</summary>
    public Task<Host[]> ChooseHostsAsync() =>
        ChooseAsync(1 + Random.Next(Random.OneIn(5) ? Cluster.Hosts.Count : Cluster.Minority));

    /// <summary>Chooses from a fixed minority, because damage can stay unnoticed until later rounds.</summary>
    public Host ChooseHostToDamage() => Cluster.Hosts[Random.Next(Cluster.Minority)];

    async Task<Host[]> ChooseAsync(int count)
    {
        var leader = Random.OneIn(2) ? await Cluster.FindLeaderAsync() : null;
        Host[] hosts = [.. Random.Shuffled(Cluster.Hosts).OrderBy(host => host != leader).Take(count)];
        Note(string.Join(", ", hosts.Select(host => host == leader ? $"{host} (leader)" : $"{host}")));
        return hosts;
    }
}
