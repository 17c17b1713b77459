using System.Text;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.State;
using BCryptHash = BCrypt.Net.BCrypt;

namespace Store.Api.Auth;

/// <summary>
/// bcrypt, slow on purpose: on the thread pool, and never on more than half of the processors, so that
/// logins do not starve requests. Clients take turns: one's wrong passwords do not keep out the others.
/// </summary>
public sealed class PasswordHashing(int cost, FairLimiter limiter)
{
    /// <summary>Go's bcrypt refuses what it could not tell apart; .NET's would cut it off in silence.</summary>
    const int PasswordBytesMax = 72;

    /// <summary>Of no password.</summary>
    readonly string nobodys = $"$2a${cost:00}${new string('.', 53)}";

    /// <summary>PasswordTooLong.</summary>
    public async Task<(StoreError Error, string Hash)> HashAsync(string password, RpcCall call)
    {
        if (Encoding.UTF8.GetByteCount(password) > PasswordBytesMax)
            return (StoreError.PasswordTooLong, "");
        return (StoreError.None, await TakeTurnAsync(() => BCryptHash.HashPassword(password, cost), call));
    }

    /// <param name="hash">Empty for a user that does not exist: the answer takes as long, and so tells nobody
    /// that.</param>
    public Task<bool> VerifyAsync(string password, ReadOnlyMemory<byte> hash, RpcCall call) =>
        TakeTurnAsync(() => Verify(password, Encoding.ASCII.GetString(hash.Span)), call);

    /// <summary>False also for what is no hash, such as the one of a password that was set to nothing.</summary>
    bool Verify(string password, string hash)
    {
        try
        {
            if (hash.Length > 0)
                return BCryptHash.Verify(password, hash);
        }
        catch (Exception exception) when (exception is BCrypt.Net.SaltParseException or ArgumentException) { }

        _ = BCryptHash.Verify(password, nobodys);
        return false;
    }

    async Task<T> TakeTurnAsync<T>(Func<T> work, RpcCall call)
    {
        using var turn = await call.AcquireAsync(limiter, 1);
        return await Task.Run(work, CancellationToken.None);
    }
}
