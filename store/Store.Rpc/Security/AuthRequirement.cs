using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Store.Protocol;

namespace Store.Rpc.Security;

/// <summary>
/// Enforces <c>--require-auth</c>, which prevents the member from ever serving anonymous clients. Without the flag, a
/// new cluster is unprotected during setup, because users are created through the client API. Until authentication is
/// enabled, the member serves only callers that present the <c>--auth-setup-password</c> value. Once authentication is
/// enabled, it cannot be disabled, and the setup password is a second password of root.
/// </summary>
/// <remarks>
/// An administrator who sets a member's flags can already read and change its data. The setup password lets that
/// administrator replace a lost root password, such as one that came back with a restore.
/// </remarks>
public sealed class AuthRequirement(string setupPassword)
{
    public const string Flag = "require-auth",
        PasswordFlag = "auth-setup-password";

    /// <summary>
    /// Checks a gRPC or gateway call that arrives while authentication is disabled. Returns the error status, or
    /// <c>null</c> if the call may proceed.
    /// </summary>
    internal Status? Rejection(HttpContext http)
    {
        // Use the Unavailable status code, because etcd clients retry on it.
        if (http.Request.Headers[AuthSetup.PasswordHeader].ToString() is not { Length: > 0 } provided)
            return new(StatusCode.Unavailable, "etcdserver: authentication is required but has not been enabled yet");
        return IsSetupPassword(provided)
            ? null
            : new(
                StatusCode.PermissionDenied,
                $"etcdserver: the setup password does not match the member's --{PasswordFlag}"
            );
    }

    internal bool IsPresented(HttpContext http) =>
        IsSetupPassword(http.Request.Headers[AuthSetup.PasswordHeader].ToString());

    public bool IsSetupPassword(string password) =>
        password.Length > 0 && CryptographicOperations.FixedTimeEquals(Bytes(password), Bytes(setupPassword));

    static ReadOnlySpan<byte> Bytes(string text) => MemoryMarshal.AsBytes(text.AsSpan());
}
