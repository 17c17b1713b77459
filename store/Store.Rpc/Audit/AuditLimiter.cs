using System.Text;
using Store.Telemetry.Throttling;

namespace Store.Rpc.Audit;

/// <summary>
/// Rate-limits the audit events of unauthorized calls. Without a limit, a flood of such calls could trigger log
/// rotation and remove other events. Each authenticated user has a separate limit, and all unauthenticated callers
/// share one limit. When events are suppressed, a summary line reports their number one second later.
/// </summary>
public sealed class AuditLimiter(AuditLog log, TimeProvider time)
{
    /// <summary>
    /// The maximum number of users with their own limit. Additional users share the limit of unauthenticated callers.
    /// </summary>
    const int MaxUsers = 1_024;

    readonly Lock gate = new();
    readonly TokenBucket shared = TokenBucket.ForLogLines(time);
    readonly Dictionary<string, TokenBucket> users = new(StringComparer.Ordinal);
    long suppressed;

    /// <summary>Whether the member rejects anonymous clients.</summary>
    public Func<bool> RequiresAuthentication { get; set; } = static () => false;

    /// <summary>Returns whether an event may be written, and counts it as suppressed otherwise.</summary>
    /// <param name="user">The user name, or an empty string for an unauthenticated caller.</param>
    public bool Allows(string user)
    {
        lock (gate)
        {
            if (GetBucket(user).TryAcquire())
                return true;
            if (suppressed++ == 0)
                _ = SummarizeAsync();
        }
        AuditMetrics.Suppressed.Add();
        return false;
    }

    TokenBucket GetBucket(string user)
    {
        if (users.TryGetValue(user, out var bucket))
            return bucket;
        return user.Length == 0 || users.Count == MaxUsers ? shared : users[user] = TokenBucket.ForLogLines(time);
    }

    async Task SummarizeAsync()
    {
        await Task.Delay(TimeSpan.FromSeconds(1), time);
        long count;
        lock (gate)
        {
            count = suppressed;
            suppressed = 0;
        }
        log.Add(Encoding.UTF8.GetBytes($"{{\"time\":\"{log.Now:O}\",\"suppressed\":{count}}}\n"));
    }
}
