using Store.Protocol.Replication;

namespace Store.Replication.Following;

/// <summary>
/// What a <see cref="LinkWorker"/> copies: a site, a tenant of another cluster, or etcd. The methods
/// correspond to those of <c>ReplicationSource</c> in replication.proto, and throw <see cref="ReplicationException"/>.
/// They must not wait indefinitely for an unreachable source.
/// </summary>
public interface IChangeSource : IDisposable
{
    /// <summary>Describes the source. Only an empty site has no epochs.</summary>
    Task<SourceInfo> DescribeAsync(DescribeRequest request, CancellationToken cancellationToken);

    /// <summary>Streams the content. The last batch, and no other, has its revision set.</summary>
    IAsyncEnumerable<ChangeBatch> CopyAsync(SourceIdentity identity, CancellationToken cancellationToken);

    /// <summary>
    /// Returns the changes after a revision, or <c>null</c> if the source cannot provide them and must be copied again.
    /// A response that has reached its source revision includes every write that was acknowledged before the call.
    /// </summary>
    Task<PullResponse?> PullAsync(PullRequest request, CancellationToken cancellationToken);

    Task<ContentDigest> DigestAsync(DigestRequest request, CancellationToken cancellationToken);

    /// <summary>Returns why the source must not be fenced, or <c>null</c> if a switchover can begin.</summary>
    Task<Problem?> FindObstacleAsync(CancellationToken cancellationToken) => Task.FromResult<Problem?>(null);

    /// <summary>
    /// Stops the source durably. Returns <c>false</c> if it has rejected the request, which must then be canceled.
    /// </summary>
    Task<bool> FenceAsync(FenceRequest request, CancellationToken cancellationToken);

    Task UnfenceAsync(UnfenceRequest request, CancellationToken cancellationToken);

    /// <summary>Returns the client URLs that the source's members advertise, if it reports them.</summary>
    Task<IReadOnlyList<string>> MemberUrlsAsync(CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<string>>([]);

    /// <summary>Gives up the key of a move, if the source uses keys.</summary>
    Task RevokeAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Returns the epochs of a site that rejects the caller, or <c>null</c> if they cannot be read.</summary>
    /// <param name="origin">The ID of the caller's first epoch.</param>
    Task<SourceInfo?> TryReadEpochsAsync(ulong origin, CancellationToken cancellationToken) =>
        Task.FromResult<SourceInfo?>(null);
}
