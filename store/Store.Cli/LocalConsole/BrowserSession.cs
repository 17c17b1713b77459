using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;

namespace Store.Cli.LocalConsole;

/// <summary>Restricts the proxy, which holds the user's credentials, to one browser.</summary>
/// <remarks>
/// 1. Other local users can connect to the port, so every request for data needs the session secret.
/// 2. The page obtains the secret in exchange for the token in the link. The token works once, because links remain in
///    terminals and in the browser's history.
/// 3. The secret is sent in a header. A cookie would also be sent to every other port on the loopback interface, and
///    with requests that other sites forge.
/// 4. The Host header must name the loopback interface, which prevents DNS rebinding. Its port is not checked, because
///    SSH may forward a different one.
/// </remarks>
sealed class BrowserSession
{
    public const string Header = "Console-Session";

    readonly string secret = RandomNumberGenerator.GetHexString(64, lowercase: true);
    int isTokenUsed;

    public string Token { get; } = RandomNumberGenerator.GetHexString(32, lowercase: true);

    public static bool IsLoopbackHost(HttpRequest request) =>
        new HostString(request.Headers.Host.ToString()).Host is "127.0.0.1" or "localhost" or "[::1]";

    public static bool IsSameOrigin(HttpRequest request) =>
        request.Headers["Sec-Fetch-Site"].ToString() is "" or "same-origin"
        && (request.Headers.Origin.Count == 0 || request.Headers.Origin == $"http://{request.Headers.Host}");

    /// <summary>Returns the session secret, or <c>null</c> if the token is wrong or has been used.</summary>
    public string? Exchange(string token) =>
        AreEqual(token, Token) && Interlocked.Exchange(ref isTokenUsed, 1) == 0 ? secret : null;

    public bool Admits(HttpRequest request) => AreEqual(request.Headers[Header].ToString(), secret);

    static bool AreEqual(string one, string other) =>
        CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(one), Encoding.UTF8.GetBytes(other));
}
