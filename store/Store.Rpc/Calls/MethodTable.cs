using System.Collections.Frozen;
using System.Collections.Immutable;
using Store.Rpc.Wire;

namespace Store.Rpc.Calls;

/// <summary>
/// Lists all RPCs that a member serves. gRPC listeners serve every method, and the JSON gateway serves the methods that
/// have a route.
/// </summary>
public sealed class MethodTable(ImmutableArray<RpcMethod> methods)
{
    readonly FrozenDictionary<string, RpcMethod> byPath = methods
        .ToDictionary(method => method.Path)
        .ToFrozenDictionary();

    readonly FrozenDictionary<string, RpcMethod> byRoute = (
        from method in methods
        from route in method.Routes
        from prefix in new[] { GatewayPaths.Prefix, GatewayPaths.BetaPrefix }
        select (Path: prefix + route, Method: method)
    )
        .ToDictionary()
        .ToFrozenDictionary();

    public ImmutableArray<RpcMethod> Methods => methods;

    public RpcMethod? Find(string grpcPath) => byPath.GetValueOrDefault(grpcPath);

    public RpcMethod? FindRoute(string gatewayPath) => byRoute.GetValueOrDefault(gatewayPath);
}
