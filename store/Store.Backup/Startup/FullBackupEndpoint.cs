using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;
using Store.Backup.Format;
using Store.Backup.Monitoring;
using Store.Client;

namespace Store.Backup.Startup;

/// <summary>
/// Handles <c>POST /full?after=ID</c>, which requests a full backup that is newer than the backup with that ID. The ID
/// is empty if no full backup exists yet. Repeated requests result in only one backup. Once that backup exists, the
/// additional parameter <c>verify=NEW_ID</c> requests one restore verification of it.
/// If the agent authenticates to its member with a password, the caller must prove that it knows the same password. The
/// caller sends <c>Authorization: HMAC HEX</c>, where HEX is the HMAC-SHA256 of "full after ID" keyed with the
/// password. The password itself is never sent. An agent without a password can use a token in the same way. The token
/// prevents clients that scrape metrics on the same port from triggering an unlimited number of backups.
/// <para>
/// With <c>keep=NAME</c>, the backup is kept until <c>POST /release?keep=NAME</c>, whose signature covers "release
/// NAME". The header <c>X-Keep-Signature</c> signs "keep NAME" separately, so that agents of 0.1.0 accept the request.
/// </para>
/// </summary>
static class FullBackupEndpoint
{
    public const string Path = "/full",
        ReleasePath = "/release";

    const string Scheme = "HMAC ",
        KeepSignature = "X-Keep-Signature";

    /// <summary>Authorizes and records a request.</summary>
    /// <param name="token">
    /// The shared secret to use if the agent has no password, or <c>null</c> if no secret is required.
    /// </param>
    public static Task HandleAsync(HttpContext http, AgentState state, MemberOptions member, string? token = null)
    {
        var (code, message) = Authorize(http.Request, member, token) ?? Record(http.Request, state);
        http.Response.StatusCode = code;
        return http.Response.WriteAsync(message + "\n");
    }

    /// <summary>Rejects a plaintext request. If the members use TLS, plaintext requests cannot be trusted.</summary>
    public static Task RejectAsync(HttpContext http)
    {
        http.Response.StatusCode = StatusCodes.Status403Forbidden;
        return http.Response.WriteAsync(
            "the agent accepts this request only over TLS, at the address set by --listen-control-urls\n"
        );
    }

    static (int Code, string Message) Record(HttpRequest request, AgentState state)
    {
        string? hold = request.Query["keep"];
        if (request.Path == ReleasePath || hold is not null)
        {
            if (hold is null || !BackupName.IsValidHold(hold))
                return (
                    StatusCodes.Status400BadRequest,
                    "the 'keep' parameter must be a name of up to 100 lowercase letters, digits, dots and hyphens"
                );
            if (request.Path == ReleasePath)
            {
                state.Release(hold);
                return (StatusCodes.Status202Accepted, "the hold will be released");
            }
        }
        // Without the "after" query parameter, any existing full backup would satisfy the request.
        if (!request.Query.TryGetValue("after", out var after))
            return (
                StatusCodes.Status400BadRequest,
                "the 'after' parameter is required: use /full?after=ID, where ID is the value of lastFull.id in the"
                    + " /status response"
            );
        state.RequestFull(after.ToString(), TimeProvider.System.GetUtcNow(), hold);
        if (request.Query["verify"] is [{ } full])
            state.BackupToVerify = full;
        return (
            StatusCodes.Status202Accepted,
            "a full backup will be taken, unless a full backup newer than the specified one already exists"
        );
    }

    /// <summary>Returns the response to a request that is not allowed, or <c>null</c> if it is.</summary>
    static (int Code, string Message)? Authorize(HttpRequest request, MemberOptions member, string? token)
    {
        // Reject browser requests, because any website could otherwise send one through the browser of a user who can
        // reach the agent.
        if (request.Headers.Origin.Count > 0 || request.Headers["Sec-Fetch-Site"].Count > 0)
            return (StatusCodes.Status403Forbidden, "backup requests from web browsers are not allowed");
        try
        {
            if ((member.ReadPassword() ?? token) is not { } secret)
                return null;
            var (authorization, hold) = (request.Headers.Authorization.ToString(), request.Query["keep"]);
            var isSigned =
                request.Path == ReleasePath
                    ? Signs(authorization, Scheme, $"release {hold}")
                    : Signs(authorization, Scheme, $"full after {request.Query["after"]}")
                        && (hold.Count == 0 || Signs(request.Headers[KeepSignature].ToString(), "", $"keep {hold}"));
            return isSigned
                ? null
                : (StatusCodes.Status401Unauthorized, "the request is not signed with the agent's password");

            bool Signs(string header, string scheme, string text) =>
                CryptographicOperations.FixedTimeEquals(
                    Encoding.ASCII.GetBytes(header),
                    Encoding.ASCII.GetBytes(
                        scheme
                            + Convert.ToHexStringLower(
                                HMACSHA256.HashData(Encoding.UTF8.GetBytes(secret), Encoding.UTF8.GetBytes(text))
                            )
                    )
                );
        }
        catch (ClientException e)
        {
            return (
                StatusCodes.Status503ServiceUnavailable,
                $"the agent cannot read its password: {e.InnerException?.Message}"
            );
        }
    }
}
