using Microsoft.Extensions.Logging;
using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Monitoring;
using Store.Backup.Planning;
using Store.Backup.Verification;

namespace Store.Backup.Loops;

/// <summary>
/// Periodically runs a restore verification on the active agent. Each verification starts by requesting the member's
/// hash, and waits for a backup of that state. With public-key encryption, the agent can read only its own recent
/// backups (see <see cref="DataKeys"/>), so verification may have to wait for the next full backup.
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

    /// <summary>The backup directory of the cluster that the result in <see cref="last"/> belongs to.</summary>
    string lastDirectory = "";

    /// <summary>
    /// The ID of the full backup that cannot be read without the private key. Verification waits for a newer full
    /// backup.
    /// </summary>
    string? unreadable;

    public async Task RunAsync(CancellationToken stopping)
    {
        var wait = TimeSpan.Zero;
        while (true)
        {
            await Task.Delay(wait, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (stopping.IsCancellationRequested)
                return;
            wait = PollInterval;
            try
            {
                if (state.Status.Active && await IsDueAsync(state.Status, stopping))
                    await VerifyAsync(stopping);
            }
            catch (OperationCanceledException) when (stopping.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e)
            {
                var failure = BackupException.From(e);
                if (failure.Failure == BackupFailure.Full)
                    state.RecordFailure(failure, time.GetUtcNow());
                AgentLog.VerificationNotRun(logger, failure.Message);
                wait = RetryInterval;
            }
        }
    }

    /// <summary>
    /// Returns whether a verification is due. The last result is read from the backup target on the first check. It is
    /// read again before each verification, because another agent may have run a verification in the meantime.
    /// </summary>
    async Task<bool> IsDueAsync(AgentStatus status, CancellationToken stopping)
    {
        if (status.RecoverableTo is null || status.LastFull?.Id == unreadable)
            return false;
        // A result that is never renewed must not be reported, because it would soon count as overdue.
        if ((lastDirectory == status.Directory || options.VerificationInterval == TimeSpan.Zero) && !IsDue(status))
            return false;
        last = await services.VerificationStore.ReadAsync(status.Directory, stopping);
        lastDirectory = status.Directory;
        if (last is not null)
            state.SetVerification(last);
        return IsDue(status);
    }

    bool IsDue(AgentStatus status) =>
        VerificationSchedule.IsDue(last?.At, options.VerificationInterval, time.GetUtcNow())
        || (state.BackupToVerify is { } requested && requested == status.LastFull?.Id && requested != last?.FullBackup);

    async Task VerifyAsync(CancellationToken stopping)
    {
        var member = await services.Member.StatusAsync(stopping);
        var directory = member.DirectoryPath;
        var lineage = services.Lineages.In(directory);
        var content = lineage.Current(await services.Catalog.ReadAsync(directory, stopping));
        var backups = content.Backups;
        // Wait for the full backup that the backup loop takes in both cases.
        if (!backups.Any(backup => backup.IsFull) || ChainDamage.Find(content, member.Revision, last) is not null)
            return;
        var newest = RecoveryPlan.Newest(backups);
        if (newest is not null && !services.Reader.CanDecrypt(newest))
        {
            unreadable = state.Status.LastFull?.Id;
            AgentLog.VerificationDeferred(logger, unreadable ?? "");
            return;
        }
        var reference = newest is null ? null : await ReferenceAsync(newest.Chain[^1], lineage, stopping);
        var result = await services.RestoreVerifier.RunAsync(directory, reference, stopping);
        result = result with { FullBackup = NextBackup.NewestFull(backups)?.Id };
        last = result;
        lastDirectory = directory;
        await SaveAsync(directory, result, stopping);
        state.SetVerification(result);
        if (result.Problem is null)
            AgentLog.VerificationPassed(logger, result.Revision, result.HashCompared, result.Duration.TotalSeconds);
        else
            AgentLog.VerificationFailed(logger, result.Revision, result.Problem);
    }

    /// <summary>Returns the member's hash once its state has been backed up, or <c>null</c> if that fails.</summary>
    async Task<Manifest?> ReferenceAsync(Manifest end, Lineage lineage, CancellationToken stopping)
    {
        if (await services.Creator.CreateReferenceAsync(end, lineage, stopping) is not { } reference)
            return null;
        state.Request(requests => requests with { State = reference.Position });
        for (var started = time.GetTimestamp(); time.GetElapsedTime(started) < RetryInterval; )
        {
            if (state.Requests.State is null)
                return reference;
            await Task.Delay(PollInterval / 10, time, stopping);
        }
        return null;
    }

    /// <summary>
    /// Stores the result before it is reported, so that a reported result survives a restart. If the result cannot be
    /// stored, the next active agent runs one extra verification.
    /// </summary>
    async Task SaveAsync(string directory, VerificationResult result, CancellationToken stopping)
    {
        try
        {
            await services.VerificationStore.WriteAsync(directory, result, stopping);
        }
        catch (BackupException e)
        {
            AgentLog.VerificationNotStored(logger, e.Message);
        }
    }
}
