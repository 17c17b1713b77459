using System.Diagnostics;
using Store.Api;
using Store.Api.Tenants;
using Store.Node.Configuration;
using Store.Node.Loop;
using Store.Node.Memory;
using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.Replication.Following;
using Store.State;
using Store.State.Keyspaces;
using Store.State.Links;
using Store.State.Views;

namespace Store.Replication.Service;

/// <summary>
/// Lets a link worker write to a running member. A tenant's changes yield to the other tenants' requests.
/// </summary>
public sealed class NodeTarget(
    INode node,
    BatchPacer pacer,
    ApiOptions options,
    Func<long> freeDiskBytes,
    TimeProvider time
) : IChangeTarget
{
    const int MaxBytes = 512 << 10;

    public StateView View => node.View;

    public Capacity Capacity =>
        new(View.Limits.QuotaBytes, freeDiskBytes())
        {
            MemoryAdvice = bytes => MemoryBudget.AdviceFor(bytes, View.MemoryLevel),
        };

    /// <summary>The size limit of a batch, which leaves room for the other fields of its command.</summary>
    public int MaxBatchBytes => Math.Min(MaxBytes, options.MaxRequestBytes / 2);

    public long RevisionFloor { get; init; }

    public uint SliceKeys => NodeOptions.SliceKeys;

    public (long WallMs, long MonotonicMs) Now =>
        (time.GetUtcNow().ToUnixTimeMilliseconds(), (long)time.GetElapsedTime(0).TotalMilliseconds);

    public ulong NewId() => (ulong)Random.Shared.NextInt64(1, long.MaxValue);

    public Task<StoreError> ReadIndexAsync(CancellationToken cancellationToken) =>
        node.ReadIndexAsync(cancellationToken).AsTask();

    public Task<StoreError> ProposeAsync(ReplicationCommand command, CancellationToken cancellationToken) =>
        command.Step
            is { Tenant: not 0 }
                and ({ Batch.Changes.IsEmpty: false } or { Fragment: not null } or { Purge: > 0 })
            ? pacer.RunAsync(() => ProposeAsync(command), cancellationToken)
            : ProposeAsync(command);

    public async Task<ContentDigest> DigestAsync(Tenant? tenant, long after, CancellationToken cancellationToken)
    {
        // The link worker's last step has waited for the slices. Since then, only other tenants can have started a
        // sliced command, which does not affect the tenant's keys.
        using var pinned = node.View.Pin();
        return await HashAsync(
            onPage => ContentHash.Of(pinned, tenant, pinned.View.Revision.Value, after, onPage),
            cancellationToken
        );
    }

    public Task DelayAsync(TimeSpan delay, CancellationToken cancellationToken) =>
        Task.Delay(delay, time, cancellationToken);

    /// <summary>
    /// Runs a hash on its own thread. After a grace period, the thread uses at most half of a CPU, because the cluster
    /// is still serving clients. The hash that runs while a switchover pauses writes normally ends within the grace
    /// period.
    /// </summary>
    internal static Task<T> HashAsync<T>(Func<Action, T> hash, CancellationToken cancellationToken)
    {
        var grace = TimeSpan.FromMilliseconds(100);
        var slice = TimeSpan.FromMilliseconds(2);
        var started = Stopwatch.GetTimestamp();
        var resumed = Stopwatch.GetTimestamp();
        return Task.Factory.StartNew(
            () => hash(OnPage),
            cancellationToken,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );

        void OnPage()
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (
                Stopwatch.GetElapsedTime(started) < grace
                || Stopwatch.GetElapsedTime(resumed) is var busy && busy < slice
            )
                return;
            cancellationToken.WaitHandle.WaitOne(busy < grace ? busy : grace);
            resumed = Stopwatch.GetTimestamp();
        }
    }

    async Task<StoreError> ProposeAsync(ReplicationCommand command)
    {
        var reply = await node.ProposeAsync(new() { Replication = command });
        return reply.Error != StoreError.None ? reply.Error : reply.Result!.Error;
    }
}
