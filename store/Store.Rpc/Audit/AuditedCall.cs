using System.Buffers;
using System.Globalization;
using System.Text.Json;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Store.Net.Certificates;
using Store.Rpc.Json;

namespace Store.Rpc.Audit;

/// <summary>Collects what is known about one call or HTTP request, and writes its audit lines. It is a feature of the
/// request while auditing is enabled.</summary>
/// <param name="start">A timestamp.</param>
public sealed class AuditedCall(AuditLog log, HttpContext http, long start, bool isViaGateway, bool managesAuth)
{
    [ThreadStatic]
    static ArrayBufferWriter<byte>? line;

    /// <summary>As of the start of the call: the call that enables authentication is anonymous.</summary>
    readonly bool requiresAuthentication = log.Limiter.RequiresAuthentication();

    public AuditSubject? Subject { get; set; }

    /// <summary>The authenticated user. Empty while authentication is disabled, or if it has failed.</summary>
    public string User { get; set; } = "";

    /// <summary>The latest permission check of this call has passed.</summary>
    public bool IsAuthorized { get; set; }

    /// <summary>The gateway has turned this HTTP request into a call, which has its own lines.</summary>
    public bool IsPassedOn { get; set; }

    public static AuditedCall? Of(HttpContext http) => http.Features.Get<AuditedCall>();

    public void WriteStarted(AuditSubject subject, Status status) => Write("ResponseStarted", subject, status);

    public void WriteCompleted(Status status) => Write("ResponseComplete", Subject, status);

    /// <summary>Plain HTTP requests are recorded only if they fail.</summary>
    public void WriteIfRejected()
    {
        if (!IsPassedOn && http.Response.StatusCode is >= StatusCodes.Status400BadRequest and var code)
            Write("ResponseComplete", null, "HTTP " + code.ToString(CultureInfo.InvariantCulture), "", isLimited: true);
    }

    void Write(string stage, AuditSubject? subject, Status status) =>
        Write(stage, subject, status.StatusCode.ToString(), status.Detail, IsLimited(status.StatusCode));

    /// <summary>Whether a caller without any permission could have caused this outcome.</summary>
    bool IsLimited(StatusCode code)
    {
        if (!requiresAuthentication)
            return code == StatusCode.Unimplemented;
        if (code != StatusCode.OK)
            return !IsAuthorized || code == StatusCode.PermissionDenied;
        // An anonymous call that manages authentication has presented a password, or --auth-setup-password.
        return User.Length == 0 && !managesAuth;
    }

    void Write(string stage, AuditSubject? subject, string code, string detail, bool isLimited)
    {
        if (isLimited && !log.Limiter.Allows(User))
            return;
        var limits = isLimited ? AuditLineLimits.Unauthorized : AuditLineLimits.Authorized;
        line ??= new();
        line.ResetWrittenCount();
        using (var json = new Utf8JsonWriter(line, MessageWriter.Options))
        {
            json.WriteStartObject();
            json.WriteString("time", log.Now);
            json.WriteString("level", log.Level.ToString());
            json.WriteString("stage", stage);
            json.WriteString("user", limits.Shorten(User));
            if (http.Features.Get<ClientCertificateName>() is { } certificate)
                json.WriteString("certificate", limits.Shorten(certificate.CommonName));
            json.WriteString("from", $"{http.Connection.RemoteIpAddress}:{http.Connection.RemotePort}");
            json.WriteString("via", isViaGateway ? "gateway" : http.Request.Protocol);
            json.WriteString("method", limits.Shorten(http.Request.Path.Value ?? ""));
            if (subject is not null)
                AuditedRequest.Write(json, subject, log.Level, limits, withNames: managesAuth);
            json.WriteString("code", code);
            if (detail.Length > 0)
                json.WriteString("message", limits.Shorten(detail));
            json.WriteNumber("ms", Math.Round(log.Since(start).TotalMilliseconds, 3));
            json.WriteEndObject();
        }

        line.Write("\n"u8);
        log.Add(line.WrittenSpan);
        if (line.Capacity > AuditedRequest.BytesMax)
            line = null;
    }
}
