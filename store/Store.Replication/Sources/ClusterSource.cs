using System.Runtime.CompilerServices;
using Grpc.Core;
using Store.Client;
using Store.Protocol.Replication;
using Store.Replication.Following;
using static Store.Protocol.Replication.ReplicationSource;

namespace Store.Replication.Sources;

/// <summary>Another StoreCluster, or one of its tenants.</summary>
/// <param name="tenant">The name of the tenant, or empty for the whole cluster.</param>
/// <param name="identify">Returns the headers with the link's current key.</param>
sealed class ClusterSource(IReadOnlyList<MemberClient> clients, string tenant, Func<Metadata> identify) : IChangeSource
{
    static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(3);

    /// <summary>A pull can be large, and waits while the source applies a large command.</summary>
    static readonly TimeSpan PullTimeout = TimeSpan.FromMinutes(2);

    /// <summary>A digest reads all data. The connection's keepalive detects a source that has disappeared.</summary>
    static readonly TimeSpan DigestTimeout = TimeSpan.FromHours(6);

    readonly SourceMembers members = new(
        clients,
        tenant.Length == 0
            ? $"start every site with --sites and the same {ReplicationKeys.FileName}"
            : "run 'store tenant move' with --from again"
    );

    public async Task<SourceInfo> DescribeAsync(DescribeRequest request, CancellationToken cancellationToken) =>
        (
            await CallAsync(
                (client, call) => client.DescribeAsync(new(request) { Tenant = tenant }, call),
                RequestTimeout,
                null,
                cancellationToken
            )
        )!;

    public async IAsyncEnumerable<ChangeBatch> CopyAsync(
        SourceIdentity identity,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var member = members.Current;
        await using var batches = member
            .StreamAsync(
                (channel, _) =>
                    new ReplicationSourceClient(channel).Copy(
                        new() { Identity = identity },
                        identify(),
                        null,
                        cancellationToken
                    ),
                cancellationToken
            )
            .GetAsyncEnumerator(cancellationToken);
        while (await NextAsync(batches, member, cancellationToken))
            yield return batches.Current;
    }

    public Task<PullResponse?> PullAsync(PullRequest request, CancellationToken cancellationToken) =>
        CallAsync(
            (client, call) => client.PullAsync(request, call),
            PullTimeout,
            StatusCode.OutOfRange,
            cancellationToken
        );

    public async Task<ContentDigest> DigestAsync(DigestRequest request, CancellationToken cancellationToken) =>
        (await CallAsync((client, call) => client.DigestAsync(request, call), DigestTimeout, null, cancellationToken))!;

    public async Task<bool> FenceAsync(FenceRequest request, CancellationToken cancellationToken) =>
        await CallAsync(
            (client, call) => client.FenceAsync(request, call),
            RequestTimeout,
            StatusCode.FailedPrecondition,
            cancellationToken
        )
            is not null;

    /// <summary>A tenant that has been deleted has no fence to lift.</summary>
    public Task UnfenceAsync(UnfenceRequest request, CancellationToken cancellationToken) =>
        CallAsync(
            (client, call) => client.UnfenceAsync(request, call),
            RequestTimeout,
            StatusCode.NotFound,
            cancellationToken
        );

    public Task RevokeAsync(CancellationToken cancellationToken) =>
        CallAsync(
            (client, call) => client.RevokeAsync(new(), call),
            RequestTimeout,
            StatusCode.NotFound,
            cancellationToken
        );

    public async Task<SourceInfo?> TryReadEpochsAsync(ulong origin, CancellationToken cancellationToken)
    {
        var headers = new Metadata { { ReplicationKeys.OriginHeader, $"{origin}" } };
        try
        {
            return await members.CallAsync(
                (channel, call) =>
                    new ReplicationSourceClient(channel).EpochsAsync(new(), call.WithHeaders(headers)).ResponseAsync,
                RequestTimeout,
                expected: null,
                cancellationToken
            );
        }
        catch (ReplicationException)
        {
            return null;
        }
    }

    public void Dispose() => members.Dispose();

    /// <param name="expected">The status code for which <c>null</c> is returned.</param>
    Task<T?> CallAsync<T>(
        Func<ReplicationSourceClient, CallOptions, AsyncUnaryCall<T>> call,
        TimeSpan timeout,
        StatusCode? expected,
        CancellationToken cancellationToken
    )
        where T : class =>
        members.CallAsync(
            (channel, options) => call(new(channel), options.WithHeaders(identify())).ResponseAsync,
            timeout,
            expected,
            cancellationToken
        );

    static async Task<bool> NextAsync(
        IAsyncEnumerator<ChangeBatch> batches,
        MemberClient member,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await batches.MoveNextAsync();
        }
        catch (Exception e) when (SourceErrors.IsExpected(e))
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw SourceErrors.Explain(e, member.Options);
        }
    }
}
