using System.Buffers;
using System.Globalization;
using System.Text.Json;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Store.Net.Certificates;
using Store.Rpc.Json;
using Store.State.Keyspaces;

namespace Store.Rpc.Audit;

/// <summary>
/// Collects the audit data of one call or HTTP request and writes its audit events. When auditing is enabled, it is
/// registered as a feature of the HTTP request.
/// </summary>
/// <param name="start">The timestamp at which the call started.</param>
public sealed class AuditedCall(AuditLog log, HttpContext http, long start, bool isViaGateway, bool managesAuth)
{
    [ThreadStatic]
    static ArrayBufferWriter<byte>? line;

    /// <summary>
    /// Whether authentication was required when the call started. It is captured early because the call that enables
    /// authentication is itself anonymous.
    /// </summary>
    readonly bool requiresAuthentication = log.Limiter.RequiresAuthentication();

    public AuditSubject? Subject { get; set; }

    /// <summary>The authenticated user. It is empty if authentication is disabled or has failed.</summary>
    public string User { get; set; } = "";

    /// <summary>The user's tenant, or <c>null</c> if the user has none.</summary>
    public Tenant? Tenant { get; set; }

    /// <summary>Whether the most recent permission check of this call succeeded.</summary>
    public bool IsAuthorized { get; set; }

    /// <summary>
    /// Whether the gateway has converted this HTTP request into a gRPC call. In that case, the gRPC call writes the
    /// audit events.
    /// </summary>
    public bool IsForwarded { get; set; }

    public static AuditedCall? From(HttpContext http) => http.Features.Get<AuditedCall>();

    public void WriteStarted(AuditSubject subject, Status status) => Write("ResponseStarted", subject, status);

    public void WriteCompleted(Status status) => Write("ResponseComplete", Subject, status);

    /// <summary>Writes an event for a failed plain HTTP request. Successful HTTP requests are not recorded.</summary>
    public void WriteIfRejected()
    {
        if (!IsForwarded && http.Response.StatusCode is >= StatusCodes.Status400BadRequest and var code)
            Write(
                "ResponseComplete",
                null,
                "HTTP " + code.ToString(CultureInfo.InvariantCulture),
                "",
                isRateLimited: true
            );
    }

    void Write(string stage, AuditSubject? subject, Status status) =>
        Write(stage, subject, status.StatusCode.ToString(), status.Detail, IsRateLimited(status.StatusCode));

    /// <summary>
    /// Returns whether the audit event is subject to the rate limit. The limit applies to events that a caller without
    /// any permissions could have caused.
    /// </summary>
    bool IsRateLimited(StatusCode code)
    {
        if (!requiresAuthentication)
            return code == StatusCode.Unimplemented;
        if (code != StatusCode.OK)
            return !IsAuthorized || code == StatusCode.PermissionDenied;
        // Successful calls that manage authentication are exempt even if they are anonymous, because the caller has
        // presented a user's password or the --auth-setup-password value.
        return User.Length == 0 && !managesAuth;
    }

    void Write(string stage, AuditSubject? subject, string code, string detail, bool isRateLimited)
    {
        if (isRateLimited && !log.Limiter.Allows(User))
            return;
        var limits = isRateLimited ? AuditLineLimits.Unauthorized : AuditLineLimits.Authorized;
        line ??= new();
        line.ResetWrittenCount();
        using (var json = new Utf8JsonWriter(line, MessageWriter.Options))
        {
            json.WriteStartObject();
            json.WriteString("time", log.Now);
            json.WriteString("level", log.Level.ToString());
            json.WriteString("stage", stage);
            json.WriteString("user", limits.Truncate(User));
            if (Tenant is not null)
                json.WriteString("tenant", limits.Truncate(Tenant.Name));
            if (http.Features.Get<ClientCertificateName>() is { } certificate)
                json.WriteString("certificate", limits.Truncate(certificate.CommonName));
            json.WriteString("from", $"{http.Connection.RemoteIpAddress}:{http.Connection.RemotePort}");
            json.WriteString("via", isViaGateway ? "gateway" : http.Request.Protocol);
            json.WriteString("method", limits.Truncate(http.Request.Path.Value ?? ""));
            if (subject is not null)
                AuditedRequest.Write(json, subject.AsSeenBy(Tenant), log.Level, limits, withNames: managesAuth);
            json.WriteString("code", code);
            if (detail.Length > 0)
                json.WriteString("message", limits.Truncate(detail));
            json.WriteNumber("durationMs", Math.Round(log.Since(start).TotalMilliseconds, 3));
            json.WriteEndObject();
        }

        line.Write("\n"u8);
        log.Add(line.WrittenSpan);
        if (line.Capacity > AuditedRequest.MaxRetainedBufferBytes)
            line = null;
    }
}
