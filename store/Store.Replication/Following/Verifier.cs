using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.State.Links;

namespace Store.Replication.Following;

/// <summary>Compares a standby's keys with its primary's while replication continues.</summary>
/// <remarks>
/// Most comparisons hash only the keys that have changed since the previous one. That is sufficient while the earlier
/// history of both sides stays the same. All keys are therefore hashed after a copy, when another process responds,
/// whose disk may have been reverted, and periodically.
/// </remarks>
/// <param name="intervalMs">The pause between two comparisons.</param>
/// <param name="fullIntervalMs">The time after which all keys are hashed again, or 0 to hash them every time.</param>
sealed class Verifier(IChangeTarget target, long intervalMs, long fullIntervalMs)
{
    Baseline? baseline;

    /// <summary>The monotonic time at which the latest comparison started, whether or not it has completed.</summary>
    public long? StartedMs { get; private set; }

    long IntervalMs => intervalMs;

    long NowMs => target.Now.MonotonicMs;

    /// <summary>Starts the comparisons of one session. Disposing of them cancels the one that is running.</summary>
    /// <param name="delayMs">The time until the first comparison is due.</param>
    public Comparisons Start(
        IChangeSource source,
        SourceIdentity identity,
        LinkWriter writer,
        long delayMs,
        CancellationToken canceled
    ) => new(this, token => CompareAsync(source, identity, token), writer, NowMs + delayMs, canceled);

    /// <summary>Returns the step that records the outcome, or <c>null</c> if all keys must be compared.</summary>
    async Task<LinkStep?> CompareAsync(IChangeSource source, SourceIdentity identity, CancellationToken canceled)
    {
        StartedMs = NowMs;
        var revision = target.View.Revision.Value;
        var generation = target.View.Replication.Record.Generation;
        var known = baseline?.Generation == generation && NowMs < baseline.ExpiresMs ? baseline : null;
        var request = new DigestRequest
        {
            Identity = identity,
            Revision = revision,
            AfterRevision = known?.Revision ?? 0,
        };
        var digests = await Task.WhenAll(
            target.DigestAsync(tenant: null, request.AfterRevision, canceled),
            source.DigestAsync(request, canceled)
        );
        baseline = null;
        if (Problems.Compare(digests[0], digests[1], revision) is { } mismatch)
            return new LinkStep { Diverge = mismatch };
        if (known is not null && known.Process != digests[1].Process)
            return null;
        baseline = new Baseline(revision, generation, digests[1].Process, known?.ExpiresMs ?? NowMs + fullIntervalMs);
        return new LinkStep
        {
            Verify = new()
            {
                Revision = revision,
                TimeMs = target.Now.WallMs,
                IntervalMs = intervalMs,
            },
        };
    }

    /// <summary>A revision through which the data is known to be equal.</summary>
    sealed record Baseline(long Revision, ulong Generation, ulong Process, long ExpiresMs);

    /// <summary>Its methods must be called between steps. They end the session if the data differs.</summary>
    public sealed class Comparisons(
        Verifier verifier,
        Func<CancellationToken, Task<LinkStep?>> compare,
        LinkWriter writer,
        long firstDueMs,
        CancellationToken canceled
    ) : IDisposable
    {
        readonly CancellationTokenSource ended = CancellationTokenSource.CreateLinkedTokenSource(canceled);
        Task<LinkStep?>? running;
        long dueMs = firstDueMs;

        public async Task CompareNowAsync()
        {
            // Any step waits for the slices of a revision that an earlier session has begun.
            await writer.StepAsync(new LinkStep());
            while (!await TryRecordAsync(await compare(ended.Token))) { }
        }

        /// <summary>Records a comparison that has ended, and starts the next one when it is due.</summary>
        public async Task ContinueAsync()
        {
            if (running is { IsCompleted: true })
            {
                await TryRecordAsync(await running);
                running = null;
            }
            if (verifier.NowMs >= dueMs)
                running ??= compare(ended.Token);
        }

        public void Dispose()
        {
            ended.Cancel();
            ended.Dispose();
        }

        async Task<bool> TryRecordAsync(LinkStep? outcome)
        {
            if (outcome is null)
                return false;
            dueMs = verifier.NowMs + verifier.IntervalMs;
            await writer.StepAsync(outcome);
            return outcome.Diverge is null ? true : throw ReplicationException.Outdated(outcome.Diverge.Message);
        }
    }
}
