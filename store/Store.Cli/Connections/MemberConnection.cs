using System.CommandLine;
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
    readonly ShadowLink shadow = new(member, parsed);
    bool isShadow;
    MemberConnection? etcd;

    public MemberClient Member => member;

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

    public IAsyncEnumerable<ChangesResponse> ChangesAsync(ChangesRequest request) =>
        StreamAsync((history, headers) => history.Changes(request, headers));

    public IAsyncEnumerable<ActivityResponse> ActivityAsync(ActivityRequest request) =>
        StreamAsync((history, headers) => history.Activity(request, headers));

    public IAsyncEnumerable<DifferenceResponse> DifferenceAsync(DifferenceRequest request) =>
        StreamAsync((history, headers) => history.Difference(request, headers));

    public IAsyncEnumerable<ContentResponse> ContentAsync(ContentRequest request) =>
        StreamAsync((history, headers) => history.Content(request, headers));

    public IAsyncEnumerable<RestoreResponse> RevertAsync(RevertRequest request) =>
        StreamAsync((history, headers) => history.Revert(request, headers));

    /// <summary>
    /// Sends a restore request, and replaces the point in time in the request with the revision that the member
    /// resolved. This prevents a relative time such as 10m from selecting a different revision when the plan is
    /// applied.
    /// </summary>
    public async IAsyncEnumerable<RestoreResponse> RestoreAsync(RestoreRequest request)
    {
        await foreach (var response in StreamAsync((history, headers) => history.Restore(request, headers)))
        {
            if (response.To is { } to)
                request.To = new() { Revision = to.Revision };
            yield return response;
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
        member.InvokeAsync(
            (channel, headers) => new KV.KVClient(channel).TxnAsync(request, WithTenant(headers)).ResponseAsync,
            CancellationToken.None
        );

    public void Dispose()
    {
        etcd?.Dispose();
        member.Dispose();
    }

    /// <summary>Adds the header that selects <see cref="Tenant"/>.</summary>
    public Metadata WithTenant(Metadata headers) =>
        Tenant is null ? headers : [.. headers, new(TenantHeader.Name, Uri.EscapeDataString(Tenant))];

    Task<RangeResponse> SendAsync(RangeRequest request, CancellationToken cancellation) =>
        member.InvokeAsync(
            (channel, headers) =>
                new KV.KVClient(channel)
                    .RangeAsync(request, WithTenant(headers), cancellationToken: cancellation)
                    .ResponseAsync,
            cancellation
        );

    IAsyncEnumerable<T> StreamAsync<T>(
        Func<HistoryService.HistoryServiceClient, Metadata, AsyncServerStreamingCall<T>> start
    ) => member.StreamAsync((channel, headers) => start(new(channel), WithTenant(headers)), CancellationToken.None);
}
