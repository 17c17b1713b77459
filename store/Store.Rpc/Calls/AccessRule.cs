using Google.Protobuf;
using Store.State;

namespace Store.Rpc.Calls;

/// <summary>The permission that a method requires while authentication is enabled.</summary>
public sealed class AccessRule
{
    /// <summary>Anonymous clients may call the method, and tokens are ignored.</summary>
    public static readonly AccessRule Public = new();

    public static readonly AccessRule AnyUser = Require(RequiredAccess.Authenticated);

    public static readonly AccessRule RootOnly = Require(RequiredAccess.Administrative);

    AccessRule() { }

    /// <summary>Checked once per call.</summary>
    public RequiredAccess? OfCall { get; private init; }

    /// <summary>Checked for each request message. Returns null for a message that needs no permission.</summary>
    public Func<IMessage, RequiredAccess?>? OfRequest { get; private init; }

    public static AccessRule Require(RequiredAccess access) => new() { OfCall = access };

    public static AccessRule Require<TRequest>(Func<TRequest, RequiredAccess?> access) =>
        new() { OfRequest = request => access((TRequest)request) };
}
