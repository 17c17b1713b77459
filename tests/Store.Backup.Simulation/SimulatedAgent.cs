using Microsoft.Extensions.Logging.Abstractions;
using Store.Backup.Format;
using Store.Backup.Loops;
using Store.Backup.Monitoring;

namespace Store.Backup.Simulation;

/// <summary>One process of an agent. It runs the real backup loop, one step at a time.</summary>
sealed class SimulatedAgent : IAsyncDisposable
{
    /// <summary>An agent that takes more steps without waiting is in a busy loop.</summary>
    const int MaxSteps = 50;

    readonly SimulatedCluster cluster;
    readonly SimulatedMember member;
    readonly AgentServices services;
    readonly BackupLoop loop;
    readonly CancellationTokenSource stopping = new();
    DateTimeOffset wakesAt;

    public SimulatedAgent(SimulatedCluster cluster, ulong memberId, int seed)
    {
        (this.cluster, MemberId) = (cluster, memberId);
        member = new(cluster, memberId);
        Connection = cluster.Bucket.Connect();
        Connection.Seed = seed;
        var key = cluster.Keys is null ? null : BackupKey.TryParse(cluster.Keys.AgentFile, cluster.Clock);
        var ids = (uint)seed;
        services = new(cluster.Options, key, Connection, member, "simulated", cluster.Clock)
        {
            Random = () => Interlocked.Increment(ref ids),
        };
        loop = new(cluster.Options, services, State, cluster.Clock, NullLogger.Instance);
    }

    public ulong MemberId { get; }

    public SimulatedBucket.Connection Connection { get; }

    public AgentState State { get; } = new();

    public AgentStatus Status => State.Status;

    /// <summary>Takes steps until the agent waits. Its background work ends too, except for a slow snapshot.</summary>
    public async Task RunAsync()
    {
        services.Key?.DataKeys.EvictExpired();
        if (member.SlowSnapshot is var (sent, at) && at <= cluster.Now)
        {
            member.SlowSnapshot = null;
            sent.SetResult();
            await loop.FullBackup.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        for (var steps = 0; wakesAt <= cluster.Now && !Connection.IsDead; steps++)
        {
            Xunit.Assert.True(steps < MaxSteps, "the agent never waits");
            wakesAt = cluster.Now + await loop.StepAsync(stopping.Token);
            await loop.Cleanup.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (member.SlowSnapshot is null)
                await loop.FullBackup.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Xunit.Assert.False(Status.LastFailure?.Failure == nameof(BackupFailure.Fault), Status.LastFailure?.Message);
        }
    }

    /// <summary>Ends the process like a crash.</summary>
    public async ValueTask DisposeAsync()
    {
        services.Dispose();
        await stopping.CancelAsync();
        await loop.FullBackup.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stopping.Dispose();
    }
}
