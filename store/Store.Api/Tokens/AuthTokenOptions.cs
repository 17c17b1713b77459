namespace Store.Api.Tokens;

/// <summary>The settings for authentication tokens (<c>--auth-token</c> and <c>--auth-token-ttl</c>).</summary>
public sealed record AuthTokenOptions
{
    /// <summary>The idle time after which a simple token expires.</summary>
    public TimeSpan SimpleTimeToLive { get; init; } = TimeSpan.FromSeconds(300);

    /// <summary>The key for JSON Web Tokens, or <c>null</c> to use simple tokens.</summary>
    public TokenKey? Key { get; init; }

    /// <summary>The lifetime of a signed token. Using the token does not extend its lifetime.</summary>
    public TimeSpan SignedTimeToLive { get; init; } = TimeSpan.FromMinutes(5);
}
