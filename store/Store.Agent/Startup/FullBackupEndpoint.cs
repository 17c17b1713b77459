using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;
using Store.Agent.Monitoring;

namespace Store.Agent.Startup;

/// <summary>
/// `POST /full?after=ID`: take a full backup that is newer than the one of this id (nothing for none), and no more than
/// one, however often it is asked for. Where the agent logs in at its member by name, who asks has to know the same
/// password: `Authorization: HMAC HEX`, with HEX the HMAC-SHA256 under the password of "full after ID". The password is
/// never sent. Where it has none, it may have a token that is used alike: who reads metrics at the same port could have
/// backups taken without end.
/// </summary>
static class FullBackupEndpoint
{
    public const string Path = "/full";

    const string Scheme = "HMAC ",
        Accepted = "a full backup will be taken, unless there is a newer one than the request names";

    /// <param name="token">Null where nobody has to know any.</param>
    public static Task TakeAsync(HttpContext http, AgentState state, string? passwordFile, string? token = null)
    {
        var after = http.Request.Query["after"].ToString();
        // A page of any site could else ask through the browser of somebody who reaches the agent.
        var isFromBrowser = http.Request.Headers.Origin.Count > 0 || http.Request.Headers["Sec-Fetch-Site"].Count > 0;
        var (code, message) = isFromBrowser
            ? (StatusCodes.Status403Forbidden, "pages in a browser may not ask for backups")
            : Authorize(after, http.Request.Headers.Authorization.ToString(), passwordFile, token);
        // Any full backup that is there would do.
        if (code == StatusCodes.Status202Accepted && !http.Request.Query.ContainsKey("after"))
            (code, message) = (
                StatusCodes.Status400BadRequest,
                "say which full backup is to have a newer one: /full?after=ID, with the id of lastFull in /status"
            );
        if (code == StatusCodes.Status202Accepted)
            state.RequestFull(after, TimeProvider.System.GetUtcNow());
        http.Response.StatusCode = code;
        return http.Response.WriteAsync(message + "\n");
    }

    /// <summary>Where members speak TLS, requests in clear come from anybody.</summary>
    public static Task RefuseAsync(HttpContext http)
    {
        http.Response.StatusCode = StatusCodes.Status403Forbidden;
        return http.Response.WriteAsync("the agent takes requests over TLS only, where --listen-control-urls says\n");
    }

    static (int Code, string Describe) Authorize(
        string after,
        string authorization,
        string? passwordFile,
        string? token
    )
    {
        try
        {
            if ((passwordFile is null ? token : File.ReadAllText(passwordFile).Trim()) is not { } secret)
                return (StatusCodes.Status202Accepted, Accepted);
            var wanted = HMACSHA256.HashData(
                Encoding.UTF8.GetBytes(secret),
                Encoding.UTF8.GetBytes($"full after {after}")
            );
            return
                authorization.StartsWith(Scheme, StringComparison.Ordinal)
                && CryptographicOperations.FixedTimeEquals(
                    Encoding.ASCII.GetBytes(Convert.ToHexStringLower(wanted)),
                    Encoding.ASCII.GetBytes(authorization[Scheme.Length..])
                )
                ? (StatusCodes.Status202Accepted, Accepted)
                : (
                    StatusCodes.Status401Unauthorized,
                    "the request does not prove that its sender knows the agent's password"
                );
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return (StatusCodes.Status503ServiceUnavailable, $"the agent cannot read its password: {e.Message}");
        }
    }
}
