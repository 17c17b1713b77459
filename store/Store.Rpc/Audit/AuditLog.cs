using System.Text;
using Microsoft.AspNetCore.Http;
using Store.Node.Memory;
using Store.Protocol;
using Store.Telemetry.Logging;

namespace Store.Rpc.Audit;

/// <summary>
/// Writes the audit log: one JSON object per line for every gRPC call, gateway call, and rejected request. Each event
/// records the user, method, keys, time, source address, and result. Calls append their events to an in-memory queue
/// without blocking, and a background thread writes the queue to the file.
/// </summary>
/// <remarks>
/// The audit log fails open. If the output is blocked or too slow, events are dropped and requests continue, because a
/// full log disk must not take the store down. The number of dropped events is reported in the log itself and in
/// <c>storecluster_audit_events_dropped_total</c>.
/// </remarks>
public sealed class AuditLog(AuditLevel level, LogOutput target, TimeProvider time, MemoryBudget memory) : IDisposable
{
    readonly QueuedOutput output = new(target, (int)memory.Work.AuditQueue, AuditMetrics.Dropped, dropped =>
        Encoding.UTF8.GetBytes($"{{\"time\":\"{time.GetUtcNow():O}\",\"dropped\":{dropped}}}\n")
    );

    public AuditLevel Level => level;

    /// <summary>Opens the audit log, or returns <c>null</c> if auditing is disabled.</summary>
    /// <exception cref="ConfigurationException">The file cannot be written.</exception>
    public static AuditLog? Open(AuditOptions? options, TimeProvider time, MemoryBudget memory) =>
        options is null
            ? null
            : new(
                options.Level,
                options.Path == "-"
                    ? StandardStream.Output
                    : LogFile.OpenPrivate(options.Path, options.Rotation, time, "--audit-log-path"),
                time,
                memory
            );

    /// <inheritdoc cref="AuditedCall"/>
    public AuditedCall Begin(HttpContext http, bool isViaGateway = false, bool managesAuth = false)
    {
        var call = new AuditedCall(this, http, time.GetTimestamp(), isViaGateway, managesAuth);
        http.Features.Set(call);
        return call;
    }

    public AuditLimiter Limiter => field ??= new(this, time);

    public DateTimeOffset Now => time.GetUtcNow();

    public TimeSpan Since(long start) => time.GetElapsedTime(start);

    /// <inheritdoc cref="QueuedOutput.Write"/>
    public void Add(ReadOnlySpan<byte> line) => output.Write(line);

    /// <inheritdoc cref="QueuedOutput.Flush"/>
    public void Flush() => output.Flush();

    /// <inheritdoc cref="QueuedOutput.Dispose"/>
    public void Dispose() => output.Dispose();
}
