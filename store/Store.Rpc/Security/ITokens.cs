using Store.State;

namespace Store.Rpc.Security;

/// <summary>The outcome of authentication or authorization.</summary>
/// <param name="Error">InvalidAuthToken, or why it could not be found out.</param>
public readonly record struct AuthResult(StoreError Error, Credentials Credentials)
{
    /// <summary>The users and roles that <see cref="AccessControl"/> checked against. Null if the request needs no
    /// authorization.</summary>
    public AuthView? Checked { get; init; }

    public static readonly AuthResult Nobody;
    public static readonly AuthResult Invalid = new(StoreError.InvalidAuthToken, default);
}

/// <summary>How a login is remembered: by every member (<see cref="SimpleTokens"/>), or in the token itself
/// (<see cref="JsonWebTokens"/>).</summary>
public interface ITokens
{
    ValueTask<AuthResult> IdentifyAsync(string token, CancellationToken cancellationToken);

    /// <summary>A token for a user whose password was right at the auth revision.</summary>
    Task<(StoreError Error, string Token)> IssueAsync(string user, ulong revision);
}
