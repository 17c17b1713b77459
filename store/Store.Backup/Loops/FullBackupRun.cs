using Microsoft.Extensions.Logging;
using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Monitoring;
using Store.Backup.Planning;

namespace Store.Backup.Loops;

/// <summary>
/// A full backup that runs in the background, while incremental backups continue. Until it ends, it keeps renewing a
/// claim at the target, so that the other agents do not take one as well.
/// </summary>
sealed class FullBackupRun
{
    /// <summary>Shorter than any takeover delay. A quicker backup needs no claim.</summary>
    static readonly TimeSpan FirstClaim = TimeSpan.FromSeconds(5);
    static readonly TimeSpan ClaimInterval = TimeSpan.FromSeconds(20);

    readonly AgentServices services;
    readonly TimeProvider time;
    volatile Manifest? draft;

    public FullBackupRun(
        AgentServices services,
        AgentState state,
        TimeProvider time,
        ILogger logger,
        NextBackup.Full next,
        AgentObservation seen,
        CancellationToken stopping
    )
    {
        (this.services, this.time) = (services, time);
        Completion = RunAsync(state, logger, next, seen, stopping);
    }

    public Task Completion { get; }

    /// <summary>The backup's manifest without its parts, once the member has responded.</summary>
    public Manifest? Draft => draft;

    async Task RunAsync(
        AgentState state,
        ILogger logger,
        NextBackup.Full next,
        AgentObservation seen,
        CancellationToken stopping
    )
    {
        AgentLog.TakingFull(logger, next.Reason);
        var (started, content, lineage) = (time.GetTimestamp(), seen.Content!, seen.Lineage);
        using var running = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        var claiming = ClaimAsync(seen, running.Token, stopping);
        try
        {
            var full = await services.Creator.CreateFullAsync(
                lineage.End ?? RecoveryPlan.Newest(lineage.Past(content).Backups)?.Chain[^1],
                next.StartsHistory ? lineage with { End = null } : lineage,
                NextBackup.NextSequence(content.All),
                manifest =>
                {
                    services.Lineages.Record(manifest);
                    draft = manifest;
                },
                stopping
            );
            var duration = time.GetElapsedTime(started);
            state.RecordBackup(full, duration);
            AgentLog.FullCompleted(logger, full.Id, full.To, full.PlainBytes, full.StoredBytes, duration.TotalSeconds);
        }
        finally
        {
            await running.CancelAsync();
            await claiming.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Each claim has a new name, because a write-once policy forbids replacing an object.</summary>
    async Task ClaimAsync(AgentObservation seen, CancellationToken running, CancellationToken stopping)
    {
        string? current = null;
        for (var delay = FirstClaim; !running.IsCancellationRequested; delay = ClaimInterval)
        {
            await Task.Delay(delay, time, running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var previous = current;
            current = running.IsCancellationRequested
                ? null
                : BackupName.ForClaim(
                    seen.Member.DirectoryPath,
                    services.NewId(),
                    BackupName.FormatId(seen.Member.MemberId)
                );
            try
            {
                if (current is not null)
                    await services.Encryption.PutAsync(current, "\n"u8.ToArray(), stopping);
                if (previous is not null)
                    await services.Encryption.DeleteAsync(previous, stopping);
            }
            catch (BackupException)
            {
                // Without a claim, another agent may take the same backup. Garbage collection removes old claims.
            }
        }
    }
}
