using System.CommandLine;
using Google.Protobuf;
using Grpc.Core;
using Store.Client;
using Store.Kubernetes.Undo;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;

namespace Store.Cli.Connections;

/// <summary>A command's connection to one member, with the calls that select keys.</summary>
/// <param name="parsed">The command line, which may have options for the etcd cluster of a shadow.</param>
public sealed class MemberConnection(MemberClient member, ParseResult? parsed = null) : IObjectStorage, IDisposable
{
    ShadowLink shadow = new(member, parsed);
    bool isShadow;
    MemberConnection? etcd;

    public MemberClient Member { get; private set; } = member;

    internal ParseResult? Parsed => parsed;

    public string? Tenant { get; set; }

    /// <summary>Connects to the first endpoint that responds.</summary>
    /// <exception cref="ClientException">No endpoint responds. The exception describes the last failure.</exception>
    public static async Task<MemberConnection> OpenAsync(ParseResult parsed)
    {
        var endpoints = await ConnectionOptions.StoreEndpointsAsync(parsed);
        for (var i = 0; ; i++)
        {
            var member = new MemberClient(ConnectionOptions.Read(parsed, endpoints[i]));
            try
            {
                await member.StatusAsync(CancellationToken.None);
                return new(member, parsed);
            }
            catch (ClientException)
            {
                member.Dispose();
                if (i == endpoints.Length - 1)
                    throw;
            }
        }
    }

    /// <summary>Sends later calls to another member. The caller must dispose the former client.</summary>
    internal void SwitchTo(MemberClient other) => (Member, shadow) = (other, new(other, parsed));

    public IAsyncEnumerable<ChangesResponse> ChangesAsync(ChangesRequest request) =>
        StreamAsync((history, headers) => history.Changes(request, headers));

    public IAsyncEnumerable<ActivityResponse> ActivityAsync(ActivityRequest request) =>
        StreamAsync((history, headers) => history.Activity(request, headers));

    public IAsyncEnumerable<DifferenceResponse> DifferenceAsync(DifferenceRequest request) =>
        StreamAsync((history, headers) => history.Difference(request, headers));

    public IAsyncEnumerable<ContentResponse> ContentAsync(ContentRequest request) =>
        StreamAsync((history, headers) => history.Content(request, headers));

    public IAsyncEnumerable<RestoreResponse> RevertAsync(RevertRequest request) =>
        OrThroughEtcdAsync(request, StreamAsync((history, headers) => history.Revert(request, headers)));

    /// <summary>
    /// Sends a restore request, and replaces the point in time in the request with the revision that the member
    /// resolved. This prevents a relative time such as 10m from selecting a different revision when the plan is
    /// applied.
    /// </summary>
    public async IAsyncEnumerable<RestoreResponse> RestoreAsync(RestoreRequest request)
    {
        var responses = StreamAsync((history, headers) => history.Restore(request, headers));
        await foreach (var response in OrThroughEtcdAsync(request, responses))
        {
            if (response.To is { } to)
                request.To = new() { Revision = to.Revision };
            yield return response;
        }
    }

    /// <summary>Yields the responses to a restore or revert. If a shadow rejects it, writes its plan to etcd.</summary>
    public async IAsyncEnumerable<RestoreResponse> OrThroughEtcdAsync(
        IMessage request,
        IAsyncEnumerable<RestoreResponse> responses
    )
    {
        await using var own = responses.GetAsyncEnumerator();
        var hasNext = false;
        var throughEtcd = AsyncEnumerable.Empty<RestoreResponse>();
        try
        {
            hasNext = await own.MoveNextAsync();
        }
        catch (ClientException e)
            when (e.Code == StatusCode.FailedPrecondition
                && request is RestoreRequest { DryRun: false } or RevertRequest { DryRun: false }
            )
        {
            if (!(isShadow = await shadow.IsAvailableAsync()))
                throw;
            throughEtcd = WriteToEtcdAsync(request);
        }
        for (; hasNext; hasNext = await own.MoveNextAsync())
            yield return own.Current;
        await foreach (var response in throughEtcd)
            yield return response;
    }

    async IAsyncEnumerable<RestoreResponse> WriteToEtcdAsync(IMessage request)
    {
        var source = await ForWritesAsync();
        var responses = request switch
        {
            RestoreRequest restore => new EtcdKeyUndo(
                source,
                restore.PlannedRevision,
                restore.Raw,
                restore.CheckOnly
            ).ApplyAsync(RestoreAsync(new(restore) { DryRun = true, Yaml = false })),
            RevertRequest revert => new EtcdKeyUndo(
                source,
                revert.PlannedRevision,
                revert.Raw,
                revert.CheckOnly
            ).ApplyAsync(RevertAsync(new(revert) { DryRun = true, Yaml = false })),
            _ => throw new ArgumentException("only a restore or a revert can be written to etcd", nameof(request)),
        };
        var hasWritten = false;
        await foreach (var response in responses)
        {
            hasWritten |= response.Revisions.Count > 0;
            yield return response;
        }
        try
        {
            // The user's next step, such as a revert of this write, reads the shadow.
            if (hasWritten)
                await shadow.CatchUpAsync(CancellationToken.None);
        }
        catch (ConfigurationException)
        {
            // The keys are written, and the next command warns that the shadow is behind.
        }
    }

    public async Task<RangeResponse> RangeAsync(RangeRequest request, CancellationToken cancellation)
    {
        var isCurrent = isShadow = isShadow && await shadow.CatchUpAsync(cancellation);
        try
        {
            return await SendAsync(isCurrent ? new(request) { Serializable = true } : request, cancellation);
        }
        catch (ClientException e) when (e.Code == StatusCode.Unavailable && !isCurrent)
        {
            if (!(isShadow = await shadow.CatchUpAsync(cancellation)))
                throw;
            return await RangeAsync(request, cancellation);
        }
    }

    public async Task<IObjectStorage> ForWritesAsync()
    {
        if (isShadow && etcd is null && await shadow.ConnectAsync(CancellationToken.None) is { } source)
            etcd = new MemberConnection(source);
        return isShadow ? etcd ?? this : this;
    }

    public Task<TxnResponse> TxnAsync(TxnRequest request) =>
        Member.InvokeAsync(
            (channel, headers) => new KV.KVClient(channel).TxnAsync(request, WithTenant(headers)).ResponseAsync,
            CancellationToken.None
        );

    public void Dispose()
    {
        etcd?.Dispose();
        Member.Dispose();
    }

    /// <summary>Adds the header that selects <see cref="Tenant"/>.</summary>
    public Metadata WithTenant(Metadata headers) =>
        Tenant is null ? headers : [.. headers, new(TenantHeader.Name, Uri.EscapeDataString(Tenant))];

    Task<RangeResponse> SendAsync(RangeRequest request, CancellationToken cancellation) =>
        Member.InvokeAsync(
            (channel, headers) =>
                new KV.KVClient(channel)
                    .RangeAsync(request, WithTenant(headers), cancellationToken: cancellation)
                    .ResponseAsync,
            cancellation
        );

    IAsyncEnumerable<T> StreamAsync<T>(
        Func<HistoryService.HistoryServiceClient, Metadata, AsyncServerStreamingCall<T>> start
    ) => Member.StreamAsync((channel, headers) => start(new(channel), WithTenant(headers)), CancellationToken.None);
}
