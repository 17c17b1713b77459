using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Store.Protocol;

namespace Store.Rpc.Security;

/// <summary>
/// --require-auth: the member never serves an anonymous client. Users are created through the client API, so a new
/// cluster would otherwise be open until authentication is enabled. Until then, only the caller that presents
/// --auth-setup-password is served. Afterwards that password has no effect, and authentication cannot be disabled.
/// </summary>
public sealed class AuthRequirement(string setupPassword)
{
    public const string Flag = "require-auth",
        PasswordFlag = "auth-setup-password";

    /// <summary>Why a gRPC or gateway call is rejected while authentication is off; null if it may proceed.</summary>
    internal Status? Rejection(HttpContext http)
    {
        // Unavailable, because etcd's clients retry it.
        if (http.Request.Headers[AuthSetup.PasswordHeader].ToString() is not { Length: > 0 } given)
            return new(StatusCode.Unavailable, "etcdserver: authentication is required, and is not enabled yet");
        return CryptographicOperations.FixedTimeEquals(Bytes(given), Bytes(setupPassword))
            ? null
            : new(StatusCode.PermissionDenied, $"etcdserver: the member was started with another --{PasswordFlag}");
    }

    static ReadOnlySpan<byte> Bytes(string text) => MemoryMarshal.AsBytes(text.AsSpan());
}
