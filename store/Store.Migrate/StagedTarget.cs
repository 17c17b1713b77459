using Google.Protobuf;
using Store.Node.Bootstrap;
using Store.Node.Memory;
using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.Replication.Following;
using Store.State;
using Store.State.Keyspaces;
using Store.State.Links;
using Store.State.StateMachines;
using Store.State.Views;

namespace Store.Migrate;

/// <summary>
/// Lets a link worker write to a data directory on which no member runs yet. Commands are applied without a Raft log,
/// because an unfinished directory is discarded.
/// </summary>
sealed class StagedTarget(StateMachine state) : IChangeTarget
{
    const int CompactionBatchRows = 10_000;

    /// <summary>Serializes the link worker's steps and the request to switch over.</summary>
    readonly Lock gate = new();

    public StateView View => state.View;

    public Capacity Capacity => MemberCapacity.Of(View.Limits, View.MemoryLevel);

    public int MaxBatchBytes => 16 << 20;

    public uint SliceKeys => 0;

    public (long WallMs, long MonotonicMs) Now =>
        (DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), Environment.TickCount64);

    public ulong NewId() => (ulong)Random.Shared.NextInt64(1, long.MaxValue);

    public Task<StoreError> ReadIndexAsync(CancellationToken cancellationToken) => Task.FromResult(StoreError.None);

    public Task<StoreError> ProposeAsync(ReplicationCommand command, CancellationToken cancellationToken) =>
        Task.FromResult(
            command.Step is { Batch.Changes.IsEmpty: false } or { Fragment: not null } && IsOutOfMemory
                ? StoreError.StateMemoryFull
                : Apply(new() { Replication = command, RetainHistory = View.Replication.Cluster?.IsShadow is true })
        );

    /// <summary>The copy continues beyond the member's limit while this process can, to find the exact size.</summary>
    bool IsOutOfMemory => View.UsedBytes > MemoryBudget.Default.StateCeiling;

    public Task<ContentDigest> DigestAsync(Tenant? tenant, long after, CancellationToken cancellationToken) =>
        Task.Run(
            () =>
            {
                using var pinned = View.Pin();
                return ContentHash.Of(
                    pinned,
                    tenant,
                    pinned.View.Revision.Value,
                    after,
                    cancellationToken.ThrowIfCancellationRequested
                );
            },
            cancellationToken
        );

    public Task DelayAsync(TimeSpan delay, CancellationToken cancellationToken) => Task.Delay(delay, cancellationToken);

    /// <summary>Applies a command that cannot fail in the state in which it is used.</summary>
    public void Require(Command command)
    {
        if (Apply(command) is not StoreError.None and var error)
            throw new MigrationException($"the migrated data could not be updated: {error}; restart the migration");
    }

    public void SetPeerUrls(IEnumerable<string> urls)
    {
        var self = View.Cluster.Members.Keys.Single();
        var change = new MemberChange
        {
            Member = new() { ID = self.Value, PeerURLs = { urls } },
        };
        Apply(EntryKind.ConfigChange, new ConfigChange(ConfigChangeKind.Update, self, change.ToByteArray()).Encode());
    }

    StoreError Apply(Command command) => Apply(EntryKind.Normal, command.ToByteArray());

    StoreError Apply(EntryKind kind, ReadOnlyMemory<byte> data)
    {
        lock (gate)
        {
            Entry entry = new(state.AppliedTerm, state.Applied.Next, kind, data);
            var error = state.Apply([entry], static _ => false)[0].Error;
            while (state.CompactBatch(CompactionBatchRows)) { }
            return error;
        }
    }
}
