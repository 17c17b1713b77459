using Grpc.Core;
using Grpc.Net.Client;
using Store.Backup.Format;
using Store.Client;
using Store.Protocol.Backup;
using Store.Protocol.Etcdserverpb;

namespace Store.Backup.Members;

/// <summary>The member that the agent runs alongside. Failures are thrown as <see cref="BackupException"/>.</summary>
public sealed class LocalMember(MemberOptions options) : IDisposable
{
    public MemberClient Connection { get; } = new(options);

    /// <summary>
    /// Returns the member's status. The incarnation is queried every time, because another cluster may have taken over
    /// the address.
    /// </summary>
    public async Task<MemberStatus> StatusAsync(CancellationToken cancellationToken)
    {
        var status = StatusOf(
            await CallAsync(
                (channel, call) => new Maintenance.MaintenanceClient(channel).StatusAsync(new(), call),
                cancellationToken
            )
        );
        var cluster = await CallAsync(
            (channel, call) => new Protocol.Backup.Backup.BackupClient(channel).ClusterAsync(new(), call),
            cancellationToken
        );
        var incarnation = cluster.Incarnation == 0 ? "" : BackupName.FormatId(cluster.Incarnation);
        return status with { Incarnation = incarnation, Origin = cluster.Origin, Recoveries = cluster.Recoveries };
    }

    /// <summary>
    /// Returns the status, without the incarnation, of every member that responds in time. Each member is queried at
    /// its first client URL.
    /// </summary>
    public async Task<IReadOnlyList<MemberStatus>> AllStatusesAsync(CancellationToken cancellationToken)
    {
        var list = await CallAsync(
            (channel, call) => new Cluster.ClusterClient(channel).MemberListAsync(new(), call),
            cancellationToken
        );
        var responses = await Task.WhenAll(
            list.Members.Where(member => member.ClientURLs.Count > 0)
                .Select(member => TryStatusAsync(new Uri(member.ClientURLs[0]), cancellationToken))
        );
        return [.. responses.OfType<MemberStatus>()];
    }

    /// <summary>Starts streaming a snapshot from the member.</summary>
    /// <param name="after">The last revision to omit. The snapshot contains only later rows.</param>
    /// <param name="full">
    /// Whether to include all rows. In that case, the member uses the <paramref name="after"/> argument only to report
    /// whether its history contains that revision.
    /// </param>
    /// <param name="rateLimit">
    /// The rate limit in bytes per second for the scan that the member performs before it responds, or 0 for no limit.
    /// </param>
    /// <returns>
    /// The stream, or <c>null</c> if the revision in <paramref name="after"/> has been compacted or is later than the
    /// member's current revision.
    /// </returns>
    public Task<SnapshotStream?> CopyAsync(
        long after,
        bool full,
        bool withHash,
        long rateLimit,
        CancellationToken cancellationToken
    ) =>
        CopyAsync(
            new CopyRequest
            {
                AfterRevision = after,
                Full = full,
                WithHash = withHash,
                BytesPerSecond = rateLimit,
            },
            cancellationToken
        );

    /// <summary>
    /// Returns a header with the checksum of a revision, or <c>null</c> if the member lacks that revision.
    /// </summary>
    public async Task<CopyHeader?> ChecksumAsync(long revision, CancellationToken cancellationToken)
    {
        using var copy = await CopyAsync(new() { AfterRevision = revision, HeaderOnly = true }, cancellationToken);
        return copy?.Header;
    }

    async Task<SnapshotStream?> CopyAsync(CopyRequest request, CancellationToken cancellationToken)
    {
        try
        {
            return await Connection.InvokeAsync(
                (channel, headers) => StartCopyAsync(channel, request, headers, cancellationToken),
                cancellationToken
            );
        }
        catch (ClientException e) when (e.Code == StatusCode.OutOfRange)
        {
            return null;
        }
        catch (ClientException e)
        {
            throw BackupException.From(e);
        }
    }

    public void Dispose() => Connection.Dispose();

    async Task<SnapshotStream> StartCopyAsync(
        GrpcChannel channel,
        CopyRequest request,
        Metadata headers,
        CancellationToken cancellationToken
    )
    {
        var call = new Protocol.Backup.Backup.BackupClient(channel).Copy(
            request,
            headers,
            cancellationToken: cancellationToken
        );
        try
        {
            var responses = call.ResponseStream;
            if (await responses.MoveNext(cancellationToken) && responses.Current.Header is { } header)
                return new SnapshotStream(header, call);
            throw new BackupException(
                BackupFailure.Member,
                $"{Connection.Options.Endpoint}: the member's response has no snapshot header"
            );
        }
        catch
        {
            call.Dispose();
            throw;
        }
    }

    /// <summary>Queries another member, with the token that the agent's own member has issued.</summary>
    async Task<MemberStatus?> TryStatusAsync(Uri endpoint, CancellationToken cancellationToken)
    {
        try
        {
            using var other = Connection.OpenChannel(endpoint);
            return StatusOf(
                await Connection.CallAsync(
                    (_, call) => new Maintenance.MaintenanceClient(other).StatusAsync(new(), call),
                    cancellationToken
                )
            );
        }
        catch (ClientException)
        {
            return null;
        }
    }

    async Task<T> CallAsync<T>(
        Func<GrpcChannel, CallOptions, AsyncUnaryCall<T>> call,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await Connection.CallAsync(call, cancellationToken);
        }
        catch (ClientException e)
        {
            throw BackupException.From(e);
        }
    }

    static MemberStatus StatusOf(StatusResponse status) =>
        new(
            BackupName.FormatId(status.Header.ClusterId),
            status.Header.MemberId,
            status.Header.Revision,
            status.RaftAppliedIndex,
            HasLeader: status.Leader != 0,
            IsLeader: status.Leader == status.Header.MemberId,
            status.IsLearner
        );
}
