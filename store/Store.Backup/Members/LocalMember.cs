using System.Runtime.CompilerServices;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Backup.Format;
using Store.Client;
using Store.Protocol.Backup;
using Store.Protocol.Etcdserverpb;
using Store.State.EtcdFormat;

namespace Store.Backup.Members;

/// <summary>The member that the agent runs alongside.</summary>
public sealed class LocalMember(MemberOptions options) : IMember
{
    public MemberClient Connection { get; } = new(options);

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
        return status with
        {
            Incarnation = incarnation,
            Ancestry = AncestryOf(cluster),
            Recoveries = cluster.Recoveries,
            FeatureLevel = cluster.FeatureLevel,
        };
    }

    /// <summary>A member of version 0.1.0 reports only its last restore.</summary>
    static Ancestry? AncestryOf(Protocol.Backup.ClusterResponse cluster)
    {
        var origin = cluster.Origin;
        var former = cluster.FormerIncarnations.DefaultIfEmpty(origin?.Incarnation ?? 0).ToList();
        RestorePoint? restore = origin is null
            ? null
            : new(origin.SharedRevision, origin.FirstRevision, DateTimeOffset.FromUnixTimeMilliseconds(origin.TimeMs));
        return former is [0] ? null : new([.. former.Select(BackupName.FormatId)], restore);
    }

    /// <remarks>Each member is queried at its first client URL.</remarks>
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

    public async Task<SnapshotStream?> CopyAsync(CopyRequest request, CancellationToken cancellationToken)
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
                return new SnapshotStream(header, ReadAsync(responses, cancellationToken), call);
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

    static async IAsyncEnumerable<BucketChunk> ReadAsync(
        IAsyncStreamReader<CopyResponse> responses,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        while (await MoveNextAsync())
            yield return new(responses.Current.Bucket, responses.Current.Blob.Memory);

        async Task<bool> MoveNextAsync()
        {
            try
            {
                return await responses.MoveNext(cancellationToken);
            }
            catch (RpcException e)
            {
                throw BackupException.From(ClientException.From(e));
            }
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
