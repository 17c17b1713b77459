using System.Text.Json;

namespace Testing;

/// <summary>
/// Hostile tenants in a process of their own, so that their garbage collections and their thread pool do not delay the
/// client that measures.
/// </summary>
/// <param name="Attack">One of <see cref="HostileTenant.Attacks"/>, or <c>null</c> for a random sequence.</param>
public sealed record Attackers(string? Attack, TimeSpan Duration, int Seed)
{
    /// <summary>The command of the benchmark program that calls <see cref="MainAsync"/>.</summary>
    public const string Command = "attack-as-tenants";

    static readonly TimeSpan MinAttackTime = TimeSpan.FromSeconds(6);

    public string[] Urls { get; init; } = [];

    public string[] Tokens { get; init; } = [];

    /// <summary>Creates tenants with default limits, lets them attack, and describes their outcomes.</summary>
    public async Task<string> RunAsync(TenantCluster cluster, int count)
    {
        var tenants = await Task.WhenAll(
            Enumerable.Range(0, count).Select(number => cluster.CreateTenantAsync($"evil{number}"))
        );
        var complete = this with
        {
            Urls = [.. cluster.Members.Members.Select(member => member.ClientUrl)],
            Tokens = [.. tenants.Select(tenant => tenant.Token!)],
        };
        var program = Repository.Built("tests/Benchmarks", "Benchmarks");
        var result = await Shell.RunAsync(
            program,
            [Command, JsonSerializer.Serialize(complete)],
            null,
            Duration + TimeSpan.FromMinutes(1)
        );
        return result.Succeeded().Output;
    }

    public static async Task<Outcomes> MainAsync(string argument)
    {
        var attackers = JsonSerializer.Deserialize<Attackers>(argument)!;
        var outcomes = new Outcomes();
        using var end = new CancellationTokenSource(attackers.Duration);
        await Task.WhenAll(attackers.Tokens.Select((_, number) => attackers.AttackAsync(number, outcomes, end.Token)));
        return outcomes;
    }

    async Task AttackAsync(int number, Outcomes outcomes, CancellationToken end)
    {
        var members = Array.ConvertAll(Urls, url => UserClient.FromToken(url, Tokens[number]));
        var attacks = HostileTenant.Attacks.Where(each => each.Name == (Attack ?? each.Name)).ToList();
        var random = new Random(Seed + number);
        while (!end.IsCancellationRequested)
        {
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(end);
            stop.CancelAfter(MinAttackTime * (1 + 2 * random.NextDouble()));
            var tenant = new HostileTenant(members, new Random(random.Next()), outcomes, stop.Token);
            if (random.Next(2) == 0)
                await tenant.DeleteAllAsync();
            await attacks[random.Next(attacks.Count)].Run(tenant);
        }
    }
}
