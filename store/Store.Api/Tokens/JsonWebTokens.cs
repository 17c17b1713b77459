using System.Collections.Concurrent;
using Store.Node.Loop;
using Store.Rpc.Security;
using Store.State;

namespace Store.Api.Tokens;

/// <summary>
/// Issues and verifies signed tokens, which members do not need to store. A token contains the auth revision at which
/// it was issued. As in etcd, after any change to users or roles, the client receives "revision of auth store is old"
/// and must authenticate again.
/// </summary>
public sealed class JsonWebTokens(INode node, TokenKey key, TimeSpan timeToLive, TimeProvider time) : ITokens
{
    const int MaxCachedTokens = 1000;

    /// <summary>A cache of valid tokens, because verifying a signature costs more than serving a read.</summary>
    readonly ConcurrentDictionary<string, TokenClaims> verified = new(StringComparer.Ordinal);

    public async ValueTask<AuthResult> IdentifyAsync(string token, CancellationToken cancellationToken)
    {
        if (Verify(token) is not { } claims)
            return AuthResult.Invalid;
        // Another member may have issued the token for a new user, and this member may not have applied the log entry
        // that creates the user yet.
        if (
            (claims.Revision > node.View.Auth.Revision || !MatchesIncarnation(claims))
            && await node.ReadIndexAsync(cancellationToken) is not StoreError.None and var error
        )
            return new(error, default);
        // A password change invalidates the token. This differs from etcd, where the token remains valid for
        // administrative calls until it expires.
        return MatchesIncarnation(claims) && node.View.Auth.IsAuthenticated(claims.User, claims.Revision)
            ? new(StoreError.None, new(claims.User, claims.Revision))
            : AuthResult.Invalid;
    }

    public Task<(StoreError Error, string Token)> IssueAsync(string user, ulong revision) =>
        Task.FromResult(
            key.CanSign
                ? (StoreError.None, JwtCodec.Write(NewClaims(user, revision), key))
                : (StoreError.TokenVerifyOnly, "")
        );

    public Task<string?> RevokeAsync(string token, CancellationToken cancellationToken) =>
        Task.FromResult<string?>("a signed token is valid until it expires or the password is changed");

    TokenClaims NewClaims(string user, ulong revision)
    {
        var incarnation = node.View.Cluster.Incarnation;
        return new(user, revision, time.GetUtcNow() + timeToLive)
        {
            // The cluster has no incarnation yet during the first second after bootstrap.
            Incarnation = incarnation == 0 ? null : incarnation,
        };
    }

    /// <summary>
    /// Returns whether the token is valid for this cluster's incarnation. Tokens issued by etcd or another holder of
    /// the key have no incarnation claim and are accepted.
    /// </summary>
    bool MatchesIncarnation(TokenClaims claims) =>
        claims.Incarnation is null || claims.Incarnation == node.View.Cluster.Incarnation;

    TokenClaims? Verify(string token)
    {
        var now = time.GetUtcNow();
        if (!verified.TryGetValue(token, out var claims))
        {
            if (JwtCodec.Read(token, key, now) is not { } read)
                return null;
            if (verified.Count >= MaxCachedTokens)
                verified.Clear();
            verified[token] = claims = read;
        }

        return claims.IsValidAt(now) ? claims : null;
    }
}
