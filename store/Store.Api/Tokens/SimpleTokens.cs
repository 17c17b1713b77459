using System.Collections.Concurrent;
using System.Globalization;
using System.Security.Cryptography;
using Store.Node.Loop;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Rpc.Security;
using Store.Rpc.Wire;
using Store.State;
using Store.State.Auth;

namespace Store.Api.Tokens;

/// <summary>
/// Issues and verifies etcd's simple tokens. A token consists of 16 random letters, a dot, and the index of the Raft
/// log entry that replicated the token to all members. Each member expires idle tokens independently and loses all
/// tokens when it stops.
/// </summary>
public sealed class SimpleTokens : ITokens
{
    const int SecretLength = 16;
    const string Letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";

    /// <summary>The interval between sweeps for expired tokens, which matches etcd's resolution.</summary>
    static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(1);

    readonly INode node;
    readonly TimeSpan timeToLive;
    readonly TimeProvider time;
    readonly ConcurrentDictionary<string, TokenEntry> tokens = new(StringComparer.Ordinal);
    readonly long maxBytes;
    long lastSweep;

    /// <summary>
    /// The memory used by the tokens that survived the last sweep and the tokens granted since then, in bytes.
    /// </summary>
    long bytes;

    /// <summary>Creates the token store and subscribes to token grants.</summary>
    /// <param name="maxBytes">
    /// The memory limit for tokens. If the limit is exceeded, the users with the most tokens lose their least
    /// recently used ones, so that one tenant cannot log out the others.
    /// </param>
    public SimpleTokens(INode node, TimeSpan timeToLive, long maxBytes, TimeProvider time)
    {
        this.node = node;
        this.timeToLive = timeToLive;
        this.maxBytes = maxBytes;
        this.time = time;
        lastSweep = time.GetTimestamp();
        node.TokenGranted += OnTokenGranted;
    }

    public async ValueTask<AuthResult> IdentifyAsync(string token, CancellationToken cancellationToken)
    {
        // Read the applied index before the lookup, so that every token granted up to that index is already stored.
        var applied = node.View.Applied.Value;
        if (Find(token) is { } known)
            return known;
        if (ParseIndex(token) is not { } index || index <= applied)
            return AuthResult.Invalid;
        // Another member may have issued the token before this member applied the entry that grants it.
        if (await node.ReadIndexAsync(cancellationToken) is not StoreError.None and var error)
            return new(error, default);
        return Find(token) ?? AuthResult.Invalid;
    }

    public async Task<(StoreError Error, string Token)> IssueAsync(string user, ulong revision)
    {
        var grant = new TokenGrant { User = user, Secret = RandomNumberGenerator.GetString(Letters, SecretLength) };
        var reply = await node.ProposeAsync(new() { TokenGrant = grant });
        if (reply.Error != StoreError.None)
            return (reply.Error, "");
        return reply.Result!.Error != StoreError.None
            ? (reply.Result.Error, "")
            : (StoreError.None, ((AuthenticateResponse)reply.Result.Response!).Token);
    }

    public async Task<string?> RevokeAsync(string token, CancellationToken cancellationToken)
    {
        // Only a valid token causes a log entry, so there are no more of them than logins.
        var error = (await IdentifyAsync(token, cancellationToken)).Error;
        if (error == StoreError.InvalidAuthToken)
            return null;
        tokens.TryRemove(token, out _);
        if (node.View.Cluster.FeatureLevel < FeatureLevels.TokenRevocation)
            return node.View.Cluster.Members.Count > 1
                ? "until the upgrade is finalized, the other members accept the token until it expires"
                : null;
        if (error == StoreError.None)
            error = (await node.ProposeAsync(new() { TokenRevoke = new() { Token = token } })).Error;
        return error == StoreError.None
            ? null
            : $"the other members may accept the token until it expires ({StatusMapping.ToStatus(error).Detail})";
    }

    /// <summary>
    /// Stores a granted token. Runs on the replica loop's thread before the Authenticate response is sent.
    /// </summary>
    void OnTokenGranted(GrantedToken granted)
    {
        if (granted.IsRevoked)
        {
            tokens.TryRemove(granted.Token, out _);
            return;
        }
        var now = time.GetTimestamp();
        Sweep(now);
        var entry = tokens[granted.Token] = new(granted.User, granted.Revision) { LastSeen = now };
        bytes += entry.Bytes;
    }

    /// <summary>
    /// Looks up a token and refreshes its idle timer. The user and the auth revision are evaluated against the current
    /// view.
    /// </summary>
    AuthResult? Find(string token)
    {
        if (!tokens.TryGetValue(token, out var entry))
            return null;
        var now = time.GetTimestamp();
        var auth = node.View.Auth;
        // A token is stored shortly before the state view that contains its user is published, so the token can be
        // newer than the current view.
        if (entry.Revision > auth.Revision)
            return null;
        if (time.GetElapsedTime(entry.LastSeen, now) >= timeToLive || !auth.IsAuthenticated(entry.User, entry.Revision))
        {
            tokens.TryRemove(new(token, entry));
            return AuthResult.Invalid;
        }
        entry.LastSeen = now;
        return new(StoreError.None, new(entry.User, auth.Revision));
    }

    void Sweep(long now)
    {
        if (bytes < maxBytes && time.GetElapsedTime(lastSweep, now) < SweepInterval)
            return;
        lastSweep = now;
        bytes = 0;
        foreach (var entry in tokens)
            if (time.GetElapsedTime(entry.Value.LastSeen, now) >= timeToLive)
                tokens.TryRemove(entry);
            else
                bytes += entry.Value.Bytes;
        if (bytes < maxBytes)
            return;
        var byRank = tokens
            .ToArray()
            .OrderByDescending(entry => entry.Value.LastSeen)
            .GroupBy(entry => entry.Value.User)
            .SelectMany(user => user.Index());
        foreach (var (_, entry) in byRank.OrderBy(each => (-each.Index, each.Item.Value.LastSeen)))
            if (bytes > maxBytes / 8 * 7 && tokens.TryRemove(entry))
                bytes -= entry.Value.Bytes;
    }

    static ulong? ParseIndex(string token)
    {
        var dot = token.IndexOf('.', StringComparison.Ordinal);
        return
            dot >= 0
            && ulong.TryParse(token.AsSpan(dot + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var index)
            ? index
            : null;
    }

    sealed class TokenEntry(string user, ulong revision)
    {
        long lastSeen;

        public string User => user;

        /// <summary>The estimated size of this entry in bytes, including its token and its dictionary node.</summary>
        public long Bytes => 200 + sizeof(char) * user.Length;

        public ulong Revision => revision;

        public long LastSeen
        {
            get => Volatile.Read(ref lastSeen);
            set => Volatile.Write(ref lastSeen, value);
        }
    }
}
