using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;

namespace Store.WebConsole;

/// <summary>
/// Decides what the console proxy does with each request, for both <c>store console</c> and the kubectl plugin. The
/// proxy holds the user's credentials, so only one browser may use it, and only for the console's methods.
/// </summary>
/// <remarks>
/// 1. Other local users can connect to the port, so every request for data needs the session secret.
/// 2. The page obtains the secret in exchange for the token in the link. The token works once, because links remain in
///    terminals and in the browser's history.
/// 3. The secret is sent in a header. A cookie would also be sent to every other port on the loopback interface, and
///    with requests that other sites forge.
/// 4. The Host header must name the loopback interface, which prevents DNS rebinding. Its port is not checked, because
///    SSH may forward a different one.
/// </remarks>
/// <param name="command">The command that prints a new link, for error messages.</param>
public sealed partial class ConsoleRouter(string command)
{
    const string SessionHeader = "Console-Session";

    readonly string secret = RandomNumberGenerator.GetHexString(64, lowercase: true);
    readonly string token = RandomNumberGenerator.GetHexString(32, lowercase: true);
    int isTokenUsed;

    /// <summary>The reason to report if <see cref="OpenSession"/> rejects a token.</summary>
    public string UsedLinkMessage => $"this link has already been used; run '{command}' again for a new link";

    /// <param name="origin">The scheme, host and port that the proxy listens on.</param>
    public string LinkAt(string origin) => $"{origin}/console/?token={token}";

    /// <param name="header">Returns the value of a request header, or an empty string if it is missing.</param>
    public ConsoleRoute Route(string method, string path, Func<string, string> header)
    {
        if (!LoopbackHost().IsMatch(header("Host")))
            return new ConsoleRoute.Denied("the console accepts only the host names 127.0.0.1 and localhost");
        if (method is "GET" or "HEAD" && PagePath().IsMatch(path))
            return new ConsoleRoute.Page(path is "/" ? "/console" : path);
        if (!IsSameOrigin(header))
            return new ConsoleRoute.Denied("cross-site requests are not allowed");
        if (path == "/local/session")
            return new ConsoleRoute.Session();
        if (!AreEqual(header(SessionHeader), secret))
            return new ConsoleRoute.Denied($"this browser has no session; run '{command}' again for a new link");
        return path switch
        {
            "/local/info" => new ConsoleRoute.Info(),
            "/local/restore/plan" => new ConsoleRoute.PlanRestore(),
            "/local/restore/apply" => new ConsoleRoute.ApplyRestore(),
            "/local/restore/cancel" => new ConsoleRoute.CancelRestore(),
            "/metrics" => new ConsoleRoute.Metrics(),
            _ when ConsoleMethods.ByPath.TryGetValue(path, out var rpc) => new ConsoleRoute.Rpc(path, rpc),
            _ => new ConsoleRoute.NotFound(),
        };
    }

    /// <summary>Returns the session secret, or <c>null</c> if the token is wrong or has been used.</summary>
    public string? OpenSession(string presentedToken) =>
        AreEqual(presentedToken, token) && Interlocked.Exchange(ref isTokenUsed, 1) == 0 ? secret : null;

    static bool IsSameOrigin(Func<string, string> header) =>
        header("Sec-Fetch-Site") is "" or "same-origin"
        && (header("Origin") is "" || header("Origin") == $"http://{header("Host")}");

    static bool AreEqual(string one, string other) =>
        CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(one), Encoding.UTF8.GetBytes(other));

    [GeneratedRegex(
        @"\A(?:127\.0\.0\.1|localhost|\[::1\])(?::[0-9]+)?\z",
        RegexOptions.None,
        matchTimeoutMilliseconds: 1_000
    )]
    private static partial Regex LoopbackHost();

    [GeneratedRegex(
        @"\A/(?:console(?:/(?:[a-z0-9-]+\.[a-z]+)?)?)?\z",
        RegexOptions.None,
        matchTimeoutMilliseconds: 1_000
    )]
    private static partial Regex PagePath();
}
