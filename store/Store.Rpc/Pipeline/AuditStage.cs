using Store.Rpc.Audit;
using Store.Rpc.Calls;

namespace Store.Rpc.Pipeline;

/// <summary>Writes the audit events of a call, even if a later stage rejects it.</summary>
/// <param name="log">The audit log, or <c>null</c> if auditing is disabled.</param>
sealed class AuditStage(AuditLog? log) : RpcStage
{
    public override ValueTask<RpcResult> OnStartAsync(RpcCall call)
    {
        if (log is not null && call.Method.Audit != AuditPolicy.None)
            call.Audit = log.Begin(call.Http, call.IsViaGateway, call.Method.Has(MethodTraits.ManagesAuth));
        return default;
    }

    public override void OnRequestChecked(RpcCall call, RpcResult result)
    {
        if (call is not { Audit: { } audit, Request: { } request, Method: var method })
            return;
        if (method.AuditSubjectOf(request) is not { } subject)
            return;
        if (method.Audit == AuditPolicy.EachRequest)
        {
            audit.WriteStarted(subject, result.Status);
            return;
        }
        // Only the last request of a duplex stream is recorded, because an event for each lease renewal would flood the
        // audit log.
        audit.Subject = subject;
        // The client decides how long a server stream lasts, so its start is recorded as well.
        if (call.Stream is not null && !method.IsDuplex && !result.Failed)
            audit.WriteStarted(subject, result.Status);
    }

    public override void OnEnd(RpcCall call)
    {
        // Record the request even if the client resets the call during the checks, so that a client cannot avoid
        // auditing by resetting its calls.
        if (call is { Audit: { Subject: null } audit, Request: { } request, Method.Audit: AuditPolicy.Call })
            audit.Subject = call.Method.AuditSubjectOf(request);
        call.Audit?.WriteCompleted(call.Status);
    }
}
