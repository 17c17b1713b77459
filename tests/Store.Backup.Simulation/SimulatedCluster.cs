using Microsoft.Extensions.Time.Testing;
using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Loops;
using Store.Backup.Restore;
using Store.Backup.Scratch;
using Store.Backup.Targets;
using Store.State.EtcdFormat;

namespace Store.Backup.Simulation;

/// <summary>Three members with their agents and a bucket, on a clock that the test advances.</summary>
sealed class SimulatedCluster : IAsyncDisposable
{
    readonly DirectoryInfo scratch = Directory.CreateTempSubdirectory("backup-simulation-");
    readonly Random random;

    public SimulatedCluster(int seed = 0, KeyFiles? keys = null, Func<TimeProvider, SimulatedBucket>? bucket = null)
    {
        (random, Keys) = (new(seed), keys);
        Bucket = bucket?.Invoke(Clock) ?? new(Clock);
        Options = new()
        {
            Member = new(new Uri("http://member.invalid")),
            Location = new LocationOptions.LocalDirectory("unused"),
            ScratchDirectory = scratch.FullName,
            ListenUrl = new("http://agent.invalid"),
            AllowsUnencrypted = true,
        };
        Agents = [.. Enumerable.Range(1, 3).Select(id => new SimulatedAgent(this, (ulong)id, random.Next()))];
    }

    /// <summary>The clock starts in the past, because a restore rules out times after the real clock's.</summary>
    public static DateTimeOffset Start { get; } = new(2026, 1, 5, 0, 0, 0, TimeSpan.Zero);

    public FakeTimeProvider Clock { get; } = new(Start);

    public DateTimeOffset Now => Clock.GetUtcNow();

    public Machine Machine { get; init; } = new();

    /// <summary>The number of log entries that precede those of the <see cref="Machine"/>.</summary>
    public ulong EarlierEntries { get; init; }

    public Position Position => new(Machine.View.Revision.Value, EarlierEntries + Machine.View.Applied.Value);

    public KeyFiles? Keys { get; }

    public SimulatedBucket Bucket { get; }

    public AgentOptions Options { get; }

    public List<SimulatedAgent> Agents { get; }

    public ulong Leader { get; set; } = 3;

    public ulong Incarnation { get; private set; } = SimulatedMember.Incarnation;

    public Ancestry? Ancestry { get; private set; }

    public uint FeatureLevel { get; set; } = Protocol.FeatureLevels.Newest;

    /// <summary>How long a member takes to send a full snapshot.</summary>
    public TimeSpan FullDuration { get; set; }

    /// <summary>The number of full backups that were started.</summary>
    public int FullSnapshots { get; set; }

    /// <summary>The key file of a restore.</summary>
    public BackupKey? OwnerKey => field ??= Keys is null ? null : BackupKey.TryParse(Keys.OwnerFile);

    /// <summary>Advances the clock, and lets each agent work.</summary>
    public async Task TickAsync(TimeSpan time)
    {
        Clock.Advance(time);
        foreach (var agent in Agents.Shuffle(random))
            await agent.RunAsync();
    }

    /// <summary>Writes a key once a second.</summary>
    public async Task WriteForAsync(TimeSpan duration)
    {
        for (var end = Now + duration; Now < end; )
        {
            Machine.Put($"key-{Position.Revision % 100}", $"{Position.Revision}");
            await TickAsync(TimeSpan.FromSeconds(1));
        }
    }

    public async Task RestartAsync(int agent)
    {
        await Agents[agent].DisposeAsync();
        Agents[agent] = new(this, Agents[agent].MemberId, random.Next());
    }

    /// <summary>Starts a new backup set, as a restore of the latest state does.</summary>
    public async Task BeginIncarnationAsync()
    {
        Ancestry = new(
            [BackupName.FormatId(Incarnation++), .. Ancestry?.Incarnations ?? []],
            new(Position.Revision, Position.Revision, Now)
        );
        for (var agent = 0; agent < Agents.Count; agent++)
            await RestartAsync(agent);
    }

    public Task<CatalogContent> ReadAsync() => new BackupCatalog(Bucket.Connect(), OwnerKey).ReadAsync("", default);

    /// <summary>Restores like a new process, but without raising the revision.</summary>
    public async Task<(Machine State, RecoveryPlan Plan)> RestoreAsync(RecoveryTarget target)
    {
        using var connection = Bucket.Connect();
        var catalog = new BackupCatalog(connection, OwnerKey);
        var content = await catalog.ExpandAsync(await catalog.ReadAsync("", default), target, default);
        var plan = RecoveryPlanner.Find(content, cluster: null, target);
        using var unpacked = await UnpackedBackups.OpenAsync(
            plan,
            new(connection, OwnerKey),
            new ScratchSpace(scratch.FullName),
            default
        );
        var (engine, backend) = (new MemoryEngine(), unpacked.Backend);
        StateRestore.Run(backend.Read, new(0, MarkCompacted: false) { FormerLeases = backend.FormerLeases }, engine);
        return (new(engine: engine), plan);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var agent in Agents)
            await agent.DisposeAsync();
        scratch.Delete(recursive: true);
    }
}

static class SeededOrder
{
    public static T[] Shuffle<T>(this IEnumerable<T> items, Random random)
    {
        var shuffled = items.ToArray();
        random.Shuffle(shuffled);
        return shuffled;
    }
}
