using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;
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
/// </summary>
static class FullBackupEndpoint
{
    public const string Path = "/full";

    const string Scheme = "HMAC ",
        Accepted = "a full backup will be taken, unless a full backup newer than the specified one already exists";

    /// <summary>Authorizes and records a request for a full backup.</summary>
    /// <param name="token">
    /// The shared secret to use if the agent has no password, or <c>null</c> if no secret is required.
    /// </param>
    public static Task HandleAsync(HttpContext http, AgentState state, MemberOptions member, string? token = null)
    {
        var after = http.Request.Query["after"].ToString();
        // Reject browser requests, because any website could otherwise send one through the browser of a user who can
        // reach the agent.
        var isFromBrowser = http.Request.Headers.Origin.Count > 0 || http.Request.Headers["Sec-Fetch-Site"].Count > 0;
        var (code, message) = isFromBrowser
            ? (StatusCodes.Status403Forbidden, "backup requests from web browsers are not allowed")
            : Authorize(after, http.Request.Headers.Authorization.ToString(), member, token);
        // Without the "after" query parameter, any existing full backup would satisfy the request.
        if (code == StatusCodes.Status202Accepted && !http.Request.Query.ContainsKey("after"))
        {
            code = StatusCodes.Status400BadRequest;
            message =
                "the 'after' parameter is required: use /full?after=ID, where ID is the value of lastFull.id in the"
                + " /status response";
        }
        if (code == StatusCodes.Status202Accepted)
        {
            state.RequestFull(after, TimeProvider.System.GetUtcNow());
            if (http.Request.Query["verify"] is [{ } full])
                state.BackupToVerify = full;
        }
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

    static (int Code, string Message) Authorize(string after, string authorization, MemberOptions member, string? token)
    {
        try
        {
            if ((member.ReadPassword() ?? token) is not { } secret)
                return (StatusCodes.Status202Accepted, Accepted);
            var expected = HMACSHA256.HashData(
                Encoding.UTF8.GetBytes(secret),
                Encoding.UTF8.GetBytes($"full after {after}")
            );
            return
                authorization.StartsWith(Scheme, StringComparison.Ordinal)
                && CryptographicOperations.FixedTimeEquals(
                    Encoding.ASCII.GetBytes(Convert.ToHexStringLower(expected)),
                    Encoding.ASCII.GetBytes(authorization[Scheme.Length..])
                )
                ? (StatusCodes.Status202Accepted, Accepted)
                : (StatusCodes.Status401Unauthorized, "the request is not signed with the agent's password");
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
