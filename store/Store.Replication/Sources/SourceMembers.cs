using Grpc.Core;
using Store.Client;
using Store.Protocol.Replication;
using Store.Replication.Following;

namespace Store.Replication.Sources;

/// <summary>
/// The members of a source cluster. A failed call is repeated on the others, because one member's error, such as a
/// wrong certificate, is not the cluster's.
/// </summary>
/// <param name="keyAdvice">The remedy for a rejected key, or <c>null</c> if the caller is a user.</param>
sealed class SourceMembers(IReadOnlyList<MemberClient> members, string? keyAdvice = null) : IDisposable
{
    volatile int current;

    /// <summary>The member that receives the next call.</summary>
    public MemberClient Current => members[current];

    /// <param name="timeout">The limit for each member, or <c>null</c> to rely on the connection's keepalive.</param>
    /// <param name="expected">The status code for which <c>null</c> is returned.</param>
    public async Task<T?> CallAsync<T>(
        Func<ChannelBase, CallOptions, Task<T>> call,
        TimeSpan? timeout,
        StatusCode? expected,
        CancellationToken cancellationToken
    )
        where T : class
    {
        ReplicationException? reported = null;
        for (var (index, remaining) = (current, members.Count - 1); ; remaining--)
        {
            var member = members[index];
            try
            {
                return await member.InvokeAsync(
                    (channel, headers) =>
                    {
                        DateTime? deadline = timeout is { } limit ? member.Deadline(limit) : null;
                        return call(channel, new CallOptions(headers, deadline, cancellationToken));
                    },
                    cancellationToken
                );
            }
            catch (Exception e) when (SourceErrors.IsExpected(e))
            {
                cancellationToken.ThrowIfCancellationRequested();
                if (expected is not null && SourceErrors.CodeOf(e) == expected)
                    return null;
                var explained = SourceErrors.Explain(e, member.Options, keyAdvice);
                if (explained.IsOutdated)
                    throw explained;
                // A member that responds shows that the cluster is not lost.
                if (reported is null or { Problem.Reason: ProblemReason.SourceUnreachable })
                    reported = explained;
                if (remaining == 0)
                    throw reported;
                current = index = (index + 1) % members.Count;
            }
        }
    }

    public void Dispose()
    {
        foreach (var member in members)
            member.Dispose();
    }
}
