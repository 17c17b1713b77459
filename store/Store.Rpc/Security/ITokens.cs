using Store.State;
using Store.State.Auth;

namespace Store.Rpc.Security;

/// <summary>The outcome of authentication or authorization.</summary>
/// <param name="Error">
/// None on success. Otherwise, InvalidAuthToken or another error that caused the check to fail.
/// </param>
public readonly record struct AuthResult(StoreError Error, Credentials Credentials)
{
    /// <summary>
    /// The users and roles that <see cref="AccessControl"/> used for the check, or <c>null</c> if the request needs no
    /// authorization.
    /// </summary>
    public AuthView? CheckedView { get; init; }

    public static readonly AuthResult Anonymous;
    public static readonly AuthResult Invalid = new(StoreError.InvalidAuthToken, default);
}

/// <summary>
/// Issues and verifies authentication tokens. The token state is stored either on every member (<c>SimpleTokens</c>) or
/// in the token itself (<c>JsonWebTokens</c>).
/// </summary>
public interface ITokens
{
    ValueTask<AuthResult> IdentifyAsync(string token, CancellationToken cancellationToken);

    /// <summary>Issues a token for a user whose password was verified at the given auth revision.</summary>
    Task<(StoreError Error, string Token)> IssueAsync(string user, ulong revision);

    /// <summary>Invalidates a token. Returns why a member may still accept it, or <c>null</c> if none does.</summary>
    Task<string?> RevokeAsync(string token, CancellationToken cancellationToken);
}
