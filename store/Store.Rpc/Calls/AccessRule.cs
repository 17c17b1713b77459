using Google.Protobuf;
using Store.State;
using Store.State.Auth;

namespace Store.Rpc.Calls;

/// <summary>The permission that a method requires while authentication is enabled.</summary>
public sealed class AccessRule
{
    /// <summary>Allows anonymous clients to call the method. Tokens are ignored.</summary>
    public static readonly AccessRule Public = new();

    public static readonly AccessRule AnyUser = Require(RequiredAccess.Authenticated);

    public static readonly AccessRule RootOnly = Require(RequiredAccess.Administrative);

    AccessRule() { }

    /// <summary>The permission that is checked once per call.</summary>
    public RequiredAccess? PerCall { get; private init; }

    /// <summary>
    /// Returns the permission to check for each request message, or <c>null</c> if the message requires no permission.
    /// </summary>
    public Func<IMessage, RequiredAccess?>? PerRequest { get; private init; }

    /// <summary>Identifies a caller that is not a user. It applies even while authentication is disabled.</summary>
    public Func<RpcCall, ValueTask<StoreError>>? AuthenticateLink { get; private init; }

    /// <summary>Allows only other clusters to call the method. Users, including root, are not allowed.</summary>
    public static AccessRule ForLinks(Func<RpcCall, ValueTask<StoreError>> authenticate) =>
        new() { AuthenticateLink = authenticate };

    public static AccessRule Require(RequiredAccess access) => new() { PerCall = access };

    public static AccessRule Require<TRequest>(Func<TRequest, RequiredAccess?> access) =>
        new() { PerRequest = request => access((TRequest)request) };
}
