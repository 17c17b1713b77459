using Grpc.Core;
using Store.Api.Backups;
using Store.History.Health;

namespace Store.History.Service;

/// <summary>
/// Provides the agent's status to requests that must not wait behind its other queries, which can take minutes.
/// Concurrent requests share one query.
/// </summary>
public sealed class BackupStatusCache(AgentPool agents, TimeProvider time)
{
    static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(1),
        Patience = TimeSpan.FromSeconds(2),
        MaxAge = TimeSpan.FromMinutes(1);

    readonly Rpc.FlowControl.Client client = new("member");
    readonly Lock gate = new();
    (Task<BackupState> Result, long StartedAt)? query;
    (BackupState State, long StartedAt)? reported;

    public async Task<BackupState> ReadAsync(CancellationToken cancellationToken)
    {
        var (result, startedAt) = StartIfDue();
        var remaining = Patience - time.GetElapsedTime(startedAt);
        if (remaining > TimeSpan.Zero)
            await ((Task)result.WaitAsync(remaining, time, cancellationToken)).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing
            );
        var state = result.IsCompleted ? await result : new BackupState(!agents.IsEmpty, Status: null);
        lock (gate)
        {
            if (state.Status is not null)
                reported = (state, startedAt);
            return
                state is { HasAgent: true, Status: null }
                && reported is { } last
                && time.GetElapsedTime(last.StartedAt) < MaxAge
                ? last.State
                : state;
        }
    }

    (Task<BackupState> Result, long StartedAt) StartIfDue()
    {
        lock (gate)
        {
            if (
                query is not { } last
                || (last.Result.IsCompleted && time.GetElapsedTime(last.StartedAt) > RefreshInterval)
            )
                query = (Task.Run(QueryAsync), time.GetTimestamp());
            return query.Value;
        }
    }

    async Task<BackupState> QueryAsync()
    {
        try
        {
            var session = new AgentSession(agents, client, mayReadData: false, CancellationToken.None);
            return new(HasAgent: true, (await session.QueryAsync(new() { Backups = new() }).FirstAsync()).Backups);
        }
        catch (RpcException e)
        {
            return new(HasAgent: e is AgentException || !agents.IsEmpty, Status: null);
        }
    }
}
