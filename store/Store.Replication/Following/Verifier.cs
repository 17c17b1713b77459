using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.State.Links;

namespace Store.Replication.Following;

/// <summary>Compares a standby's keys with its primary's while replication continues.</summary>
/// <remarks>
/// Most comparisons hash only the keys that have changed since the previous one. That is sufficient while the earlier
/// history of both sides stays the same. All keys are therefore hashed after a copy, when another process responds,
/// whose disk may have been reverted, and once per hour.
/// </remarks>
sealed class Verifier(IChangeTarget target)
{
    const long IntervalMs = 10_000;
    const long FullIntervalMs = 3_600_000;

    Baseline? baseline;

    long NowMs => target.Now.MonotonicMs;

    /// <summary>Starts the comparisons of one session. Disposing of them cancels the one that is running.</summary>
    public Comparisons Start(
        IChangeSource source,
        SourceIdentity identity,
        LinkWriter writer,
        CancellationToken canceled
    ) => new(this, token => CompareAsync(source, identity, token), writer, canceled);

    /// <summary>Returns the step that records the outcome, or <c>null</c> if all keys must be compared.</summary>
    async Task<LinkStep?> CompareAsync(IChangeSource source, SourceIdentity identity, CancellationToken canceled)
    {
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
        baseline = new Baseline(revision, generation, digests[1].Process, known?.ExpiresMs ?? NowMs + FullIntervalMs);
        return new LinkStep
        {
            Verify = new() { Revision = revision, TimeMs = target.Now.WallMs },
        };
    }

    /// <summary>A revision through which the data is known to be equal.</summary>
    sealed record Baseline(long Revision, ulong Generation, ulong Process, long ExpiresMs);

    /// <summary>Its methods must be called between steps. They end the session if the data differs.</summary>
    public sealed class Comparisons(
        Verifier verifier,
        Func<CancellationToken, Task<LinkStep?>> compare,
        LinkWriter writer,
        CancellationToken canceled
    ) : IDisposable
    {
        readonly CancellationTokenSource ended = CancellationTokenSource.CreateLinkedTokenSource(canceled);
        Task<LinkStep?>? running;
        long dueMs = long.MinValue;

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
            dueMs = verifier.NowMs + IntervalMs;
            await writer.StepAsync(outcome);
            return outcome.Diverge is null ? true : throw ReplicationException.Outdated(outcome.Diverge.Message);
        }
    }
}
