namespace Store.State.Auth;

/// <summary>
/// A simple auth token that was replicated through the Raft log. The token is valid only while
/// <see cref="AuthView.IsAuthenticated"/> returns <c>true</c> for its user and revision.
/// </summary>
public sealed record GrantedToken(string Token, string User, ulong Revision)
{
    /// <summary>Whether the entry has invalidated the token instead.</summary>
    public bool IsRevoked { get; init; }
}
