using System.Runtime.CompilerServices;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Store.Node.Loop;
using Store.Rpc.Audit;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Rpc.Monitoring;
using Store.Rpc.Security;
using Store.Rpc.SlowLog;

namespace Store.Rpc.Pipeline;

/// <summary>The settings of the request pipeline.</summary>
/// <param name="MaxRequestBytes">The maximum size of a request that is written to the Raft log, in bytes.</param>
/// <param name="MaxMessageBytes">The maximum size of any gRPC message, in bytes.</param>
public sealed record PipelineOptions(
    int MaxRequestBytes,
    int MaxMessageBytes,
    SlowLogOptions SlowLog,
    Shutdown Shutdown
)
{
    public MemberRole Role { get; init; } = MemberRole.WithoutSites;
}

/// <summary>
/// Passes every call through the same stages and then invokes the method's handler, regardless of the transport.
/// </summary>
public sealed class RpcPipeline(
    PipelineOptions options,
    INode node,
    FlowController flow,
    AccessControl access,
    AuditLog? audit,
    LeaderLossMonitor leaderLoss,
    RunningRequests running,
    TenantActivity tenants,
    ILogger logger
)
{
    readonly RpcStage[] stages =
    [
        new TelemetryStage(node, running, tenants, new(options.SlowLog, TimeProvider.System, logger)),
        new AuditStage(audit),
        new FlowControlStage(node, flow),
        new DecodingStage(),
        new PreconditionStage(node, flow.Scheduler.Scans, leaderLoss, options.Shutdown),
        new CopyStage(access.Gate),
        new RoleStage(node, options.Role),
        new AuthenticationStage(access),
        new TenantStage(node, flow.Tenants),
        new AuthorizationStage(access, options.MaxRequestBytes),
        new CostStage(node, flow),
        new WriteRateStage(node, flow),
    ];

    readonly RequestReader reader = new(flow, options.MaxMessageBytes);
    readonly ExceptionMapping exceptions = new(node, logger);

    /// <summary>Serves a streaming call and sets its <see cref="RpcCall.Status"/>.</summary>
    public Task RunAsync(RpcCall call, IServerStreamWriter<IMessage> responses, ServerCallContext context)
    {
        call.Stream = new(context, responses, call.Method.Metrics, token => ReceiveAsync(call, token));
        return RunAsync(call, sendResponse: null);
    }

    /// <summary>Serves a call and sets its <see cref="RpcCall.Status"/>.</summary>
    /// <param name="sendResponse">Sends the response of a unary call.</param>
    public async Task RunAsync(RpcCall call, Func<RpcCall, RpcResult, ValueTask>? sendResponse)
    {
        var started = 0;
        RpcResult result = default;
        try
        {
            while (!result.Failed && started < stages.Length)
                result = await stages[started++].OnStartAsync(call);
            // The handler of a duplex stream reads its own requests, one at a time.
            if (!result.Failed && !call.Method.IsDuplex)
                result = await ReceiveAsync(call, call.Stream?.Ended ?? default);
            if (!result.Failed)
                result = await call.Method.InvokeAsync(call);
            if (sendResponse is not null)
            {
                for (var i = stages.Length - 1; i >= 0 && !result.Failed; i--)
                    result = stages[i].OnResponse(call, result);
                if (!result.Failed)
                    await sendResponse(call, result);
            }
            call.Status = result.Status;
            call.Error = result.Error;
        }
        catch (Exception exception)
        {
            call.Status = exceptions.Handle(call, exception);
        }

        result.Release();
        if (call.Stream is not null)
            await call.Stream.DisposeAsync();
        while (started > 0)
            stages[--started].OnEnd(call);
    }

    /// <summary>Reads and checks the next request. <see cref="RpcCall.Request"/> is null at the end of a duplex
    /// stream.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    async ValueTask<RpcResult> ReceiveAsync(RpcCall call, CancellationToken cancellationToken)
    {
        // An idle stream must not keep its last request in memory.
        call.Request = null;
        call.ChargeRequest(0);
        if (await reader.ReadAsync(call, cancellationToken) is not { } result)
            return default;
        for (var i = 0; i < stages.Length && !result.Failed; i++)
            result = await stages[i].OnRequestAsync(call);
        foreach (var stage in stages)
            stage.OnRequestChecked(call, result);
        return result;
    }
}
