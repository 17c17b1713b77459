using System.Buffers;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Store.Rpc.Audit;
using Store.Rpc.FlowControl;
using Store.Rpc.SlowLog;
using Store.State;
using Store.State.Auth;
using Store.State.Keyspaces;
using Store.State.Requests;

namespace Store.Rpc.Calls;

/// <summary>
/// The state of one call, for any call type and transport. The pipeline stages populate it, and handlers read it.
/// </summary>
public sealed class RpcCall(HttpContext http, RpcMethod method) : IPreemptible
{
    long chargedBytes;
    long requestCharge;
    long windowBytes;

    public HttpContext Http => http;

    public RpcMethod Method => method;

    /// <summary>Whether the JSON gateway created this call from an HTTP request.</summary>
    public bool IsViaGateway { get; init; }

    /// <summary>The memory of unusually large headers, in bytes.</summary>
    public long HeaderBytes { get; init; }

    /// <summary>The stream of a streaming call, or <c>null</c> for a unary call.</summary>
    public RpcStream? Stream { get; set; }

    /// <summary>
    /// The decoded request, or the current request of a duplex stream. It is <c>null</c> before the decoding stage.
    /// </summary>
    public IMessage? Request { get; set; }

    /// <summary>The authenticated user. It is empty if authentication is disabled or the method is public.</summary>
    public Credentials Credentials { get; set; }

    /// <summary>The caller's tenant as of the current request, or <c>null</c> if the caller has none.</summary>
    public Tenant? Tenant { get; set; }

    /// <summary>What <see cref="Tenant"/> uses on this member.</summary>
    public TenantShare? Share { get; set; }

    /// <summary>The keyspace from which the current request was translated to stored keys.</summary>
    public Keyspace Keyspace { get; set; } = Keyspace.Whole;

    /// <summary>
    /// The final status of the call. It is set before the pipeline stages are notified that the call has ended.
    /// </summary>
    public Status Status { get; set; }

    /// <summary>
    /// The error from which <see cref="Status"/> was derived, if a stage or the handler returned one.
    /// </summary>
    public StoreError Error { get; set; }

    /// <summary>
    /// The token that is canceled when the handler must stop. Kestrel allocates it on first use, so most unary handlers
    /// avoid reading it.
    /// </summary>
    public CancellationToken Aborted => Stream?.Ended ?? http.RequestAborted;

    public ClientConnection? Connection { get; } = http.Features.Get<ClientConnection>();

    public Client Client => Connection?.GetClient(http.Request.Headers) ?? Client.Anonymous;

    /// <summary>Records the steps of a unary call for the slow request log. It is <c>null</c> for a stream.</summary>
    public RunningRequest? Trace { get; set; }

    public long StartedAt { get; set; }

    public RpcSpan Span { get; set; }

    /// <summary>The audit state of the call, or <c>null</c> if the call is not audited.</summary>
    public AuditedCall? Audit { get; set; }

    /// <summary>The encoded request, which stays in the transport's buffer until the decoding stage.</summary>
    public ReadOnlySequence<byte> Payload { get; set; }

    /// <summary>The position up to which the decoding stage consumes the transport's buffer.</summary>
    public SequencePosition PayloadEnd { get; set; }

    /// <summary>The length of the current request, after decompression.</summary>
    public long RequestBytes { get; set; }

    /// <summary>
    /// The number of comparisons and operations of a transaction, as <c>ElementCount</c> counts them.
    /// </summary>
    public long Elements { get; set; }

    /// <summary>
    /// The deadline and memory reservation of the current request. It is <c>null</c> unless the request was compressed
    /// or arrived in several reads.
    /// </summary>
    public IncomingMessage? Incoming { get; set; }

    /// <summary>
    /// The registration that counts this call as pending, or <c>null</c> if the call is not pending. The number of
    /// pending calls is limited, because any client can keep them open.
    /// </summary>
    public ClientConnection.PartialRequest? Pending { get; set; }

    /// <summary>The permit from the request limiter, if the call has acquired a permit.</summary>
    public FairLimiter.Permit? Permit { get; set; }

    /// <summary>The total <c>WriteCost</c> of a tenant's current request, in bytes.</summary>
    public long WriteBytes { get; set; }

    public bool IsProposing { get; set; }

    /// <summary>The estimated cost of the current request.</summary>
    public CommandCost Cost { get; set; }

    /// <summary>The key visits up to which a tenant's transaction has been scheduled, or zero for no limit.</summary>
    public long MaxKeyVisits { get; set; }

    /// <summary>
    /// Charges memory to the client until the call completes. Returns <c>false</c> if the client has exhausted its
    /// share.
    /// </summary>
    public bool TryCharge(long bytes, MemoryUse use = MemoryUse.Request)
    {
        if (Connection?.Memory.TryAdd(bytes, use) == false)
            return false;
        chargedBytes += bytes;
        return true;
    }

    /// <summary>Charges the client for memory that is already allocated, without checking the limit.</summary>
    public void Charge(long bytes)
    {
        Connection?.Memory.Add(bytes);
        chargedBytes += bytes;
    }

    /// <summary>Replaces the charge for the current request.</summary>
    public void ChargeRequest(long bytes)
    {
        Charge(bytes - requestCharge);
        requestCharge = bytes;
    }

    public void ReleaseCharges() => Charge(-chargedBytes);

    void IPreemptible.Abort() => http.Abort();

    /// <summary>
    /// Reserves buffer memory for the current request message, unless it is already reserved. Returns <c>false</c> if
    /// the client has exhausted its share.
    /// </summary>
    public bool TryReserveWindow(long bytes)
    {
        if (windowBytes == 0 && Connection?.Memory.TryAddWindow(bytes) != false)
            windowBytes = bytes;
        return windowBytes > 0;
    }

    public void ReleaseWindow()
    {
        if (windowBytes > 0)
            Connection?.Memory.RemoveWindow(windowBytes);
        windowBytes = 0;
    }

    /// <summary>Acquires a permit from a limiter and records the wait time for the slow request log.</summary>
    public ValueTask<FairLimiter.Permit> AcquireAsync(
        FairLimiter limiter,
        long cost = 1,
        CancellationToken? cancellationToken = null
    )
    {
        var permit = limiter.AcquireAsync(Client, cost, this, cancellationToken ?? Aborted);
        return Trace?.RecordWaitAsync(permit) ?? permit;
    }

    /// <summary>Reserves memory before the response is built, and holds it until the response is sent.</summary>
    public async ValueTask<RpcResult> WithMemoryAsync(
        FairLimiter memory,
        long bytes,
        Func<ValueTask<RpcResult>> respond
    )
    {
        var permit = await AcquireAsync(memory, bytes);
        var succeeded = false;
        try
        {
            var result = await respond();
            succeeded = !result.Failed;
            return succeeded ? result.WithResource(permit) : result;
        }
        finally
        {
            if (!succeeded)
                permit.Dispose();
        }
    }
}
