using Store.Protocol.Replication;
using Store.Replication.Following;

namespace Store.Replication.Sources;

/// <summary>Replaces a source that cannot be opened, and fails every call with the reason.</summary>
sealed class UnusableSource(ReplicationException reason) : IChangeSource
{
    public Task<SourceInfo> DescribeAsync(DescribeRequest request, CancellationToken cancellationToken) => throw reason;

    public IAsyncEnumerable<ChangeBatch> CopyAsync(SourceIdentity identity, CancellationToken cancellationToken) =>
        throw reason;

    public Task<PullResponse?> PullAsync(PullRequest request, CancellationToken cancellationToken) => throw reason;

    public Task<ContentDigest> DigestAsync(DigestRequest request, CancellationToken cancellationToken) => throw reason;

    public Task<bool> FenceAsync(FenceRequest request, CancellationToken cancellationToken) => throw reason;

    public Task UnfenceAsync(UnfenceRequest request, CancellationToken cancellationToken) => throw reason;

    public void Dispose() { }
}
