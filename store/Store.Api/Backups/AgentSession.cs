using Grpc.Core;
using Store.Protocol;
using Store.Protocol.Backup;
using Store.Rpc.FlowControl;
using Store.State.Auth;

namespace Store.Api.Backups;

/// <summary>
/// Sends queries to the backup agent on behalf of one client call. Queries from that call can run concurrently. Other
/// calls from the same client wait until the session ends.
/// </summary>
/// <param name="mayReadData">Whether the caller has <see cref="RequiredAccess.ReadCompacted"/>.</param>
public sealed class AgentSession(AgentPool agents, Client client, bool mayReadData, CancellationToken aborted)
{
    /// <summary>
    /// The timeout for one query, which is long enough to read the backup of the largest supported store.
    /// </summary>
    static readonly TimeSpan QueryTimeout = TimeSpan.FromMinutes(10);

    int runningQueries;

    public Client Client => client;

    /// <summary>
    /// Whether to withhold the agent's error messages, which can contain the location and size of the backups.
    /// </summary>
    public bool HidesErrors { get; init; }

    /// <summary>Sends a query to the backup agent and streams its responses.</summary>
    /// <exception cref="RpcException">No agent is available, or the agent reports an error.</exception>
    public async IAsyncEnumerable<AgentResponse> QueryAsync(AgentQuery query)
    {
        // This permission check guards every query that returns data from backups. If no agent is connected, report the
        // missing agent instead of the missing role, because granting the role would not help.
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
                // Administration takes as long as the location is large, but reports its progress.
                if (query.QueryCase == AgentQuery.QueryOneofCase.Administer)
                    timeout.CancelAfter(QueryTimeout);
                yield return stream.Current.ResultCase == AgentResponse.ResultOneofCase.Error
                    ? throw (
                        HidesErrors
                            ? AgentErrors.Hidden
                            : new AgentException(stream.Current.Failure, stream.Current.Error)
                    )
                    : stream.Current;
            } while (await ReceiveAsync(stream.MoveNextAsync(timeout.Token)));
        }
        finally
        {
            if (--runningQueries == 0)
                agents.EndSession(this);
        }
    }

    /// <summary>
    /// Starts a query and returns the agent's stream once the first response arrives. The query is retried once,
    /// because an idle stream may have been disconnected without the member noticing.
    /// </summary>
    async Task<AgentStream> StartAsync(AgentQuery query, CancellationToken timeout)
    {
        for (var isRetry = false; ; isRetry = true)
        {
            var stream = await agents.AcquireAsync(this, aborted);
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

/// <summary>The exception that is thrown when the backup agent reports that a query has failed.</summary>
public sealed class AgentException(QueryFailure failure, string message)
    : RpcException(new(StatusCode.OutOfRange, message))
{
    public QueryFailure Failure => failure;
}

/// <summary>Creates the errors for failed queries to the backup agent.</summary>
public static class AgentErrors
{
    public static RpcException NoAgent => Failed("no backup agent is connected to this member");

    public static RpcException Busy => Failed("the backup agent is busy with other queries; try again later");

    public static RpcException Hidden =>
        Failed(
            "the backups do not cover this point in time or cannot be read; the cluster's administrator can find the"
                + " reason in the backup agent's log"
        );

    public static RpcException Disconnected =>
        Failed("the backup agent disconnected or timed out before completing its response; try again");

    /// <summary>
    /// The error for a response that does not match the query. The agent may be compromised, so no part of its response
    /// is used.
    /// </summary>
    public static RpcException InvalidResponse =>
        Failed("the backup agent sent a response that does not match the query; the agent may be compromised");

    public static RpcException RoleRequired =>
        new(
            new(
                StatusCode.PermissionDenied,
                "etcdserver: permission denied: this revision is compacted, and reading it"
                    + $" requires the role {AuthView.History}"
            ),
            new Metadata { { AuthSetup.RequiredRoleTrailer, AuthView.History } }
        );

    public static RpcException Failed(string message) => new(new Status(StatusCode.OutOfRange, message));
}
