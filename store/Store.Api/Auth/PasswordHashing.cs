using System.Text;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.State;
using BCryptHash = BCrypt.Net.BCrypt;

namespace Store.Api.Auth;

/// <summary>
/// Hashes and verifies passwords with bcrypt, which is deliberately slow. The work runs on the thread pool and uses at
/// most half of the CPUs, so that authentication does not starve other requests. Clients are scheduled fairly, so
/// failed attempts from one client cannot lock out the others.
/// </summary>
public sealed class PasswordHashing(int cost, FairLimiter limiter)
{
    /// <summary>
    /// The input limit of bcrypt, in bytes. Go's implementation rejects longer passwords, whereas the .NET library
    /// would silently truncate them.
    /// </summary>
    const int MaxPasswordBytes = 72;

    /// <summary>A well-formed hash that matches no password.</summary>
    readonly string dummyHash = $"$2a${cost:00}${new string('.', 53)}";

    /// <summary>Hashes a password. Returns PasswordTooLong if it exceeds <see cref="MaxPasswordBytes"/>.</summary>
    public async Task<(StoreError Error, string Hash)> HashAsync(string password, RpcCall call)
    {
        if (Encoding.UTF8.GetByteCount(password) > MaxPasswordBytes)
            return (StoreError.PasswordTooLong, "");
        return (StoreError.None, await RunWithPermitAsync(() => BCryptHash.HashPassword(password, cost), call));
    }

    /// <summary>Verifies a password against a hash.</summary>
    /// <param name="hash">
    /// The stored hash, or empty if the user does not exist. Verification takes the same time in both cases, so timing
    /// does not reveal whether a user exists.
    /// </param>
    public Task<bool> VerifyAsync(string password, ReadOnlyMemory<byte> hash, RpcCall call) =>
        RunWithPermitAsync(() => Verify(password, Encoding.ASCII.GetString(hash.Span)), call);

    /// <summary>
    /// Returns whether the password matches. A malformed hash, such as the one stored for an empty password, never
    /// matches.
    /// </summary>
    bool Verify(string password, string hash)
    {
        try
        {
            if (hash.Length > 0)
                return BCryptHash.Verify(password, hash);
        }
        catch (Exception exception) when (exception is BCrypt.Net.SaltParseException or ArgumentException) { }

        _ = BCryptHash.Verify(password, dummyHash);
        return false;
    }

    async Task<T> RunWithPermitAsync<T>(Func<T> work, RpcCall call)
    {
        using var permit = await call.AcquireAsync(limiter, 1);
        return await Task.Run(work, CancellationToken.None);
    }
}
