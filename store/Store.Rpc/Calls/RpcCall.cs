using System.Buffers;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Store.Rpc.Audit;
using Store.Rpc.FlowControl;
using Store.Rpc.SlowLog;
using Store.State;

namespace Store.Rpc.Calls;

/// <summary>One call of any kind, from any transport. The pipeline's stages fill it in, and handlers read it.</summary>
public sealed class RpcCall(HttpContext http, RpcMethod method)
{
    long chargedBytes;

    public HttpContext Http => http;

    public RpcMethod Method => method;

    /// <summary>The JSON gateway has created this call, for an HTTP request of its own.</summary>
    public bool IsViaGateway { get; init; }

    /// <summary>Null for a unary call.</summary>
    public RpcStream? Stream { get; set; }

    /// <summary>The decoded request; in a duplex stream, the current one. Null before the decoding stage.</summary>
    public IMessage? Request { get; set; }

    /// <summary>The authenticated user. Empty while authentication is disabled, and for public methods.</summary>
    public Credentials Credentials { get; set; }

    /// <summary>The final status, set before the stages end.</summary>
    public Status Status { get; set; }

    /// <summary>Canceled when the handler must stop. Kestrel creates the token on first use, so most unary handlers
    /// avoid it.</summary>
    public CancellationToken Aborted => Stream?.Ended ?? http.RequestAborted;

    public ClientConnection? Connection { get; } = http.Features.Get<ClientConnection>();

    public Client Client => Connection?.Of(http.Request.Headers) ?? Client.Anonymous;

    /// <summary>Records the steps of a unary call for the slow log. Null for a stream.</summary>
    public RunningRequest? Trace { get; set; }

    public long StartedAt { get; set; }

    public RpcSpan Span { get; set; }

    /// <summary>Null if the call is not audited.</summary>
    public AuditedCall? Audit { get; set; }

    /// <summary>The encoded request, which stays in the transport's buffer until the decoding stage.</summary>
    public ReadOnlySequence<byte> Payload { get; set; }

    /// <summary>The position up to which the decoding stage consumes the transport's buffer.</summary>
    public SequencePosition PayloadEnd { get; set; }

    /// <summary>The length of the current request, after decompression.</summary>
    public long RequestBytes { get; set; }

    /// <summary>Null unless the current request was compressed or did not arrive at once.</summary>
    public IncomingMessage? Incoming { get; set; }

    /// <summary>Set while the call counts as pending: any client can keep such calls open, so they are
    /// limited.</summary>
    public ClientConnection.PartialRequest? Pending { get; set; }

    /// <summary>The permit of the request limiter, if the call has taken one.</summary>
    public FairLimiter.Permit? Permit { get; set; }

    /// <summary>Charges memory to the client until the call ends. False if the client has used up its share.</summary>
    public bool TryCharge(long bytes, MemoryUse use = MemoryUse.Request)
    {
        if (Connection?.Memory.TryAdd(bytes, use) == false)
            return false;
        chargedBytes += bytes;
        return true;
    }

    /// <summary>Charges memory that is allocated already.</summary>
    public void Charge(long bytes)
    {
        Connection?.Memory.Add(bytes);
        chargedBytes += bytes;
    }

    public void ReleaseCharges() => Charge(-chargedBytes);

    /// <summary>Waits for a limiter, and records the wait for the slow log.</summary>
    public ValueTask<FairLimiter.Permit> AcquireAsync(
        FairLimiter limiter,
        long cost = 1,
        CancellationToken? cancellationToken = null
    )
    {
        var permit = limiter.AcquireAsync(Client, cost, cancellationToken ?? Aborted);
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
            return succeeded ? result.Holding(permit) : result;
        }
        finally
        {
            if (!succeeded)
                permit.Dispose();
        }
    }
}
