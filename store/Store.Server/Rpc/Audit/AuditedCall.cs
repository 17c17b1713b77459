using System.Buffers;
using System.Globalization;
using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Store.Protocol.Etcdserverpb;
using Store.State;

namespace Store.Server;

/// <summary>One call on its way: whoever learns something of it says so here. In `HttpContext.Features`, and only where
/// there is an audit log.</summary>
/// <param name="start">A timestamp.</param>
sealed class AuditedCall(AuditLog log, HttpContext http, long start)
{
    [ThreadStatic]
    static ArrayBufferWriter<byte>? line;

    /// <summary>As of the start of the call: the call that enables authentication is anonymous.</summary>
    readonly bool requiresAuthentication = log.Limiter.RequiresAuthentication();

    IMessage? request,
        unbegun;

    /// <summary>The user by token or certificate, as the door has found out; empty while authentication is off, and for
    /// who could not prove anything.</summary>
    public string User { get; set; } = "";

    /// <summary>The latest permission check of this call has passed.</summary>
    public bool IsAuthorized { get; set; }

    /// <summary>The call is the gateway's, and told by itself.</summary>
    public bool IsPassedOn { get; set; }

    public static AuditedCall? Of(HttpContext http) => http.Features.Get<AuditedCall>();

    public void Take(IMessage message) => request = message;

    /// <summary>The one request of a stream of answers. Its client decides how long it lasts: it is told of when it is
    /// let in, too.</summary>
    public void TakeStream(IMessage message) => request = unbegun = message;

    /// <summary>The caller may do what the request asks for.</summary>
    public void LetIn()
    {
        if (unbegun is not { } message)
            return;
        unbegun = null;
        Begin(message, StoreError.None);
    }

    /// <summary>A stream has begun something that may go on for days.</summary>
    public void Begin(IMessage message, StoreError error)
    {
        var status = error == StoreError.None ? Status.DefaultSuccess : StatusMapping.ToStatus(error);
        Write("ResponseStarted", message, status.StatusCode.ToString(), status.Detail, IsLimited(status.StatusCode));
    }

    /// <summary>Of plain HTTP only what was refused. Probes are not told of: they are anybody's, and come every few
    /// seconds.</summary>
    public void End()
    {
        if (IsPassedOn || http.Request.Path.StartsWithSegments("/grpc.health.v1.Health", StringComparison.Ordinal))
            return;
        if (UnaryEndpoint.IsGrpc(http.Request))
        {
            var code = StreamMetrics.CodeOf(http);
            Write("ResponseComplete", request, code.ToString(), StreamMetrics.DetailOf(http), IsLimited(code));
        }
        else if (http.Response.StatusCode >= StatusCodes.Status400BadRequest && !IsProbe)
            Write(
                "ResponseComplete",
                null,
                "HTTP " + http.Response.StatusCode.ToString(CultureInfo.InvariantCulture),
                "",
                isLimited: true
            );
    }

    bool IsProbe => Listener.Metrics.Serves(http.Request);

    /// <summary>Whether a caller without any permission could have caused this outcome.</summary>
    bool IsLimited(StatusCode code)
    {
        if (!requiresAuthentication)
            return code == StatusCode.Unimplemented;
        if (code != StatusCode.OK)
            return !IsAuthorized || code == StatusCode.PermissionDenied;
        // An anonymous call of the Auth service that succeeds has presented a password, or --auth-setup-password.
        return User.Length == 0
            && (
                request is AuthStatusRequest
                || !http.Request.Path.StartsWithSegments("/etcdserverpb.Auth", StringComparison.Ordinal)
            );
    }

    void Write(string stage, IMessage? message, string code, string detail, bool isLimited)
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
            json.WriteString("via", InProcessCall.Is(http) ? "gateway" : http.Request.Protocol);
            json.WriteString("method", limits.Shorten(http.Request.Path.Value ?? ""));
            if (message is not null)
                AuditedRequest.Write(json, message, log.Level, limits);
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
