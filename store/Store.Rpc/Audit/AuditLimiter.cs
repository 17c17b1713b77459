using System.Text;
using Store.Telemetry.Throttling;

namespace Store.Rpc.Audit;

/// <summary>
/// Limits the rate of audit lines for calls that were not authorized, so that they cannot rotate the other lines out of
/// the log. Each authenticated user has a separate limit, and unauthenticated callers share one. Suppressed lines are
/// counted in a summary line within a second.
/// </summary>
public sealed class AuditLimiter(AuditLog log, TimeProvider time)
{
    /// <summary>Further users share the limit of unauthenticated callers.</summary>
    const int UsersMax = 1_024;

    readonly Lock gate = new();
    readonly TokenBucket shared = TokenBucket.ForLogLines(time);
    readonly Dictionary<string, TokenBucket> users = new(StringComparer.Ordinal);
    long suppressed;

    /// <summary>Whether the member rejects anonymous clients.</summary>
    public Func<bool> RequiresAuthentication { get; set; } = static () => false;

    /// <param name="user">Empty for an unauthenticated caller.</param>
    public bool Allows(string user)
    {
        lock (gate)
        {
            if (RateOf(user).TryAcquire())
                return true;
            if (suppressed++ == 0)
                _ = SummarizeAsync();
        }
        AuditMetrics.Suppressed.Add();
        return false;
    }

    TokenBucket RateOf(string user)
    {
        if (users.TryGetValue(user, out var rate))
            return rate;
        return user.Length == 0 || users.Count == UsersMax ? shared : users[user] = TokenBucket.ForLogLines(time);
    }

    async Task SummarizeAsync()
    {
        await Task.Delay(TimeSpan.FromSeconds(1), time);
        long count;
        lock (gate)
            (count, suppressed) = (suppressed, 0);
        log.Add(Encoding.UTF8.GetBytes($"{{\"time\":\"{log.Now:O}\",\"suppressed\":{count}}}\n"));
    }
}
