using Grpc.Core;
using Store.Protocol;
using Store.Protocol.Backup;
using Store.Rpc.FlowControl;
using Store.State;

namespace Store.History.Backups;

/// <summary>The queries that one call sends to the backup agent. They can overlap, while the client's other calls wait.
/// </summary>
/// <param name="mayReadData">Whether the caller has <see cref="RequiredAccess.ReadCompacted"/>.</param>
public sealed class AgentSession(AgentPool agents, Client client, bool mayReadData, CancellationToken aborted)
{
    /// <summary>Long enough to read the backup of the largest store.</summary>
    static readonly TimeSpan QueryTimeout = TimeSpan.FromMinutes(10);

    int runningQueries;

    public Client Client => client;

    /// <exception cref="RpcException">No agent is available, or the agent reports an error.</exception>
    public async IAsyncEnumerable<AgentResponse> QueryAsync(AgentQuery query)
    {
        // All data from backups passes here. Without an agent, the role would not help.
        if (query.QueryCase != AgentQuery.QueryOneofCase.Backups && !mayReadData)
            throw agents.IsEmpty ? AgentErrors.NoAgent : AgentErrors.RoleRequired;
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(aborted);
        timeout.CancelAfter(QueryTimeout);
        runningQueries++;
        try
        {
            using var stream = await StartAsync(query, timeout.Token);
            do
            {
                yield return stream.Current.ResultCase == AgentResponse.ResultOneofCase.Error
                    ? throw AgentErrors.Failed(stream.Current.Error)
                    : stream.Current;
            } while (await ReceiveAsync(stream.MoveNextAsync(timeout.Token)));
        }
        finally
        {
            if (--runningQueries == 0)
                agents.EndTurn(this);
        }
    }

    /// <summary>Returns a stream with its first response. An idle stream can be broken unnoticed, so this retries once.
    /// </summary>
    async Task<AgentStream> StartAsync(AgentQuery query, CancellationToken timeout)
    {
        for (var isRetry = false; ; isRetry = true)
        {
            var stream = await agents.TakeAsync(this, aborted);
            try
            {
                return await ReceiveAsync(stream.StartAsync(query, timeout)) ? stream : throw AgentErrors.Disconnected;
            }
            catch (Exception e)
            {
                stream.Dispose();
                if (e is not RpcException || isRetry || timeout.IsCancellationRequested)
                    throw;
            }
        }
    }

    async Task<bool> ReceiveAsync(Task<bool> next)
    {
        try
        {
            return await next;
        }
        catch (Exception e)
            when (e is IOException or InvalidOperationException or OperationCanceledException
                && !aborted.IsCancellationRequested
            )
        {
            throw AgentErrors.Disconnected;
        }
    }
}

/// <summary>The reasons why a query to the backup agent fails.</summary>
static class AgentErrors
{
    public static RpcException NoAgent => Failed("no backup agent is connected to this member");

    public static RpcException Busy => Failed("the backup agent is still answering others: ask again later");

    public static RpcException Disconnected =>
        Failed("the backup agent was gone, or too slow, before its answer was whole: ask again");

    /// <summary>The agent may be compromised, so no part of its response is used.</summary>
    public static RpcException InvalidResponse =>
        Failed("the backup agent has answered something else than it was asked, and may be in wrong hands");

    public static RpcException RoleRequired =>
        new(
            new(
                StatusCode.PermissionDenied,
                "etcdserver: permission denied: this revision is compacted, and reading it from backups"
                    + $" requires the role {AuthView.History}"
            ),
            new Metadata { { AuthSetup.RequiredRoleTrailer, AuthView.History } }
        );

    public static RpcException Failed(string message) => new(new(StatusCode.OutOfRange, message));
}
