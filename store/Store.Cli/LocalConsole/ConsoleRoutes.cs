using System.Collections.Immutable;
using Store.Rpc.Http;
using Store.WebConsole;

namespace Store.Cli.LocalConsole;

/// <summary>The routes under /console, which a member and <c>store console</c> both serve.</summary>
public static class ConsoleRoutes
{
    public static ImmutableArray<HttpRoute> All { get; } =
    [
        .. ConsolePages
            .Routes(PlainResponse.WriteAsync)
            .Select(page => new HttpRoute(page.Path, Endpoints.Web, page.Handler)),
        SyntaxRoute.Route,
    ];
}
