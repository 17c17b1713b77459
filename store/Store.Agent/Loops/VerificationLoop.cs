using Microsoft.Extensions.Logging;
using Store.Agent.Catalog;
using Store.Agent.Monitoring;
using Store.Agent.Verification;

namespace Store.Agent.Loops;

/// <summary>
/// Periodically verifies a restore on the active agent. It first takes an incremental backup with the member's hash.
/// With public-key encryption the agent can read only its own recent backups (<see cref="DataKeys"/>), so verification
/// then waits for the next full backup.
/// </summary>
sealed class VerificationLoop(
    AgentOptions options,
    AgentServices services,
    AgentState state,
    TimeProvider time,
    ILogger logger
)
{
    static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);
    static readonly TimeSpan RetryInterval = TimeSpan.FromMinutes(1);

    VerificationResult? last;

    /// <summary>The cluster that <see cref="last"/> is of.</summary>
    string readOf = "";

    /// <summary>The full backup that only the private key reads: a newer one is waited for.</summary>
    string? unreadable;

    public async Task RunAsync(CancellationToken stopping)
    {
        var wait = options.DrillInterval > TimeSpan.Zero ? TimeSpan.Zero : Timeout.InfiniteTimeSpan;
        while (true)
        {
            await Task.Delay(wait, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (stopping.IsCancellationRequested)
                return;
            wait = PollInterval;
            try
            {
                if (state.Status.Turn && await IsDueAsync(state.Status, stopping))
                    await DrillAsync(stopping);
            }
            catch (OperationCanceledException) when (stopping.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e)
            {
                AgentLog.VerificationNotRun(logger, BackupException.Of(e).Message);
                wait = RetryInterval;
            }
        }
    }

    /// <summary>What the target tells is read at the first look, and again before a drill: another agent may have held
    /// one since.</summary>
    async Task<bool> IsDueAsync(AgentStatus status, CancellationToken stopping)
    {
        if (status.Folder.Length == 0 || (unreadable is not null && status.LastFull?.Id == unreadable))
            return false;
        if (readOf == status.Folder && !IsDue(status))
            return false;
        last = await services.VerificationStore.ReadAsync(status.Folder, stopping);
        readOf = status.Folder;
        if (last is not null)
            state.SetVerification(last);
        return IsDue(status);
    }

    bool IsDue(AgentStatus status) =>
        VerificationSchedule.IsDue(
            last?.At,
            status.Older is [var oldest, ..] ? oldest.From : status.RecoverableFrom,
            options.DrillInterval,
            time.GetUtcNow()
        );

    async Task DrillAsync(CancellationToken stopping)
    {
        var folder = (await services.Member.StatusAsync(stopping)).Folder;
        var newest = RecoveryPlan.Newest((await services.Catalog.ReadAsync(folder, stopping)).Backups);
        if (newest is not null && !services.Reader.Opens(newest))
        {
            unreadable = state.Status.LastFull?.Id;
            AgentLog.VerificationDeferred(logger, unreadable ?? "");
            return;
        }
        var reference = newest is null
            ? null
            : await services.Taker.DeltaAsync(newest.Chain[^1], withHash: true, stopping);
        var result = await services.RestoreVerifier.RunAsync(folder, reference, stopping);
        (last, readOf) = (result, folder);
        await SaveAsync(folder, result, stopping);
        state.SetVerification(result);
        if (result.Problem is null)
            AgentLog.VerificationPassed(logger, result.Revision, result.HashCompared, result.Took.TotalSeconds);
        else
            AgentLog.VerificationFailed(logger, result.Revision, result.Problem);
    }

    /// <summary>Before it is told, so that what was told outlives the agent. Without it the next agent holds a drill
    /// too many.</summary>
    async Task SaveAsync(string folder, VerificationResult result, CancellationToken stopping)
    {
        try
        {
            await services.VerificationStore.WriteAsync(folder, result, stopping);
        }
        catch (BackupException e)
        {
            AgentLog.VerificationNotStored(logger, e.Message);
        }
    }
}
