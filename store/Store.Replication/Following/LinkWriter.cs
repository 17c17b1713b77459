using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.Rpc.Wire;
using Store.State;
using Store.State.Keyspaces;
using Store.State.Links;
using Store.State.Mvcc;

namespace Store.Replication.Following;

/// <summary>
/// Proposes the steps of one session. It counts the steps itself, so the session fails as soon as any other step has
/// been applied, such as one from a former leader.
/// </summary>
sealed class LinkWriter(IChangeTarget target, LinkState opened, CancellationToken canceled)
{
    const uint PurgeBatchSize = 200;

    ulong sequence = opened.Sequence;

    /// <summary>The keys of the parts that have been written of the latest large revision.</summary>
    KeySpan? partKeys;

    /// <summary>The current state of the link, including requests that users have made during the session.</summary>
    public LinkState Current =>
        target.View.Replication.Links.GetValueOrDefault(opened.Tenant) is { } link && link.Link.Id == opened.Link.Id
            ? link
            : throw Rejected(StoreError.LinkChanged);

    public Tenant? Tenant =>
        opened.Tenant == 0
            ? null
            : target.View.Auth.Tenants.Find(opened.Tenant) ?? throw Rejected(StoreError.LinkChanged);

    public async Task StepAsync(LinkStep step)
    {
        step.Tenant = opened.Tenant;
        step.Link = opened.Link.Id;
        step.Sequence = ++sequence;
        canceled.ThrowIfCancellationRequested();
        var error = await target.ProposeAsync(new() { Step = step }, canceled);
        // Such a step is rejected before it is proposed, so the session can continue.
        if (error == StoreError.StateMemoryFull)
            sequence--;
        if (error != StoreError.None)
            throw Rejected(error);
    }

    /// <summary>Applies a batch, and records the progress together with its last part.</summary>
    public async Task WriteAsync(ChangeBatch batch, LinkProgress progress)
    {
        List<LinkStep> steps =
            opened.Tenant != 0 ? [.. BatchSplitter.SplitForTenant(batch, target.MaxBatchBytes)]
            : batch.Part is null ? [.. BatchSplitter.SplitForStandby(batch, target.MaxBatchBytes, target.SliceKeys)]
            : [.. BatchSplitter.SplitPart(batch, target.MaxBatchBytes, target.SliceKeys, ref partKeys)];
        steps[^1].Progress = progress;
        foreach (var step in steps)
            await StepAsync(step);
    }

    /// <summary>Deletes the keys and leases of a tenant.</summary>
    public async Task PurgeAsync()
    {
        while (opened.Tenant != 0 && target.View.UsageOf(opened.Tenant) is not { Keys: 0, Leases: 0 })
            await StepAsync(new() { Purge = PurgeBatchSize });
    }

    /// <summary>Cancels the requested switchover.</summary>
    public Task FailAsync(Link link, Problem problem) =>
        StepAsync(
            new()
            {
                Fail = new() { Attempt = link.Attempt, Problem = problem },
            }
        );

    /// <summary>Records the progress if it has changed.</summary>
    public Task ReportAsync(LinkProgress progress) =>
        progress.Equals(Current.Progress) ? Task.CompletedTask : StepAsync(new() { Progress = progress });

    public static ReplicationException Rejected(StoreError error)
    {
        var message = $"the target rejected a replicated change: {StatusMapping.ToStatus(error).Detail}";
        return error switch
        {
            StoreError.NoSpace => new(ProblemReason.InsufficientQuota, message),
            StoreError.StateMemoryFull => new(ProblemReason.InsufficientMemory, message),
            StoreError.LinkChanged => ReplicationException.Outdated(message),
            _ => new(ProblemReason.Failed, message),
        };
    }
}
