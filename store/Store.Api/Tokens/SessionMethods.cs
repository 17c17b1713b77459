using Store.Protocol.Sessions;
using Store.Rpc.Calls;
using Store.Rpc.Security;
using static Store.Rpc.Calls.AccessRule;
using static Store.Rpc.Calls.MethodTraits;

namespace Store.Api.Tokens;

/// <summary>Implements <c>SessionService</c>.</summary>
public sealed class SessionService(ITokens tokens)
{
    public async ValueTask<RpcResult> LogOutAsync(LogOutRequest request, RpcCall call) =>
        RpcResult.Of(new LogOutResponse { Warning = await tokens.RevokeAsync(request.Token, call.Aborted) ?? "" });
}

/// <summary>The method table of the session API.</summary>
public static class SessionMethods
{
    public static RpcMethod[] Methods(SessionService sessions) =>
        [new Unary<LogOutRequest>(sessions.LogOutAsync, AnyUser, ManagesAuth | Unmetered, "session/logout")];
}
