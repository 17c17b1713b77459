using Microsoft.AspNetCore.Http;

namespace Store.WebConsole;

/// <summary>
/// How a program obtains the pages and reaches the member. <see cref="ConsoleListener"/> calls it only for requests
/// that <see cref="ConsoleRouter"/> has admitted, and reports its failures to the browser.
/// </summary>
public interface IConsoleBackend
{
    /// <summary>Serves a page. Anyone may request one, so the user's credentials must not be used.</summary>
    Task PageAsync(HttpContext http, string path);

    /// <summary>Calls a method with the user's credentials. Both bodies have the format of the JSON gateway.</summary>
    Task CallAsync(HttpContext http, ConsoleRoute.Rpc rpc);

    Task MetricsAsync(HttpContext http);
}
