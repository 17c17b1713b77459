using Grpc.Core;
using Microsoft.Extensions.Logging;
using Store.Backup.Catalog;
using Store.Backup.Monitoring;
using Store.Backup.Queries;
using Store.Client;
using Store.Protocol.Backup;
using Store.State.EtcdFormat;
using Store.Storage;

namespace Store.Backup.Loops;

/// <summary>
/// Serves the member's queries about backups and compacted revisions (`Backup.ServeQueries`). The agent opens the
/// stream, so it needs no additional port or credentials.
/// </summary>
sealed class QueryLoop(
    AgentOptions options,
    AgentServices services,
    AgentState state,
    TimeProvider time,
    ILogger logger
)
{
    /// <summary>
    /// The number of queries that are served concurrently. A diff between two compacted revisions reads both at once.
    /// </summary>
    const int ConcurrentQueries = 2;

    static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    public async Task RunAsync(CancellationToken stopping)
    {
        using var connection = new MemberClient(options.Member);
        await Task.WhenAll(Enumerable.Range(0, ConcurrentQueries).Select(_ => ServeAsync(connection, stopping)));
    }

    async Task ServeAsync(MemberClient connection, CancellationToken stopping)
    {
        List<Task> calls = [];
        while (!stopping.IsCancellationRequested)
        {
            var detached = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            calls.RemoveAll(call => call.IsCompleted);
            calls.Add(CallAsync(connection, detached, stopping));
            await Task.WhenAny(calls[^1], detached.Task);
        }
        await Task.WhenAll(calls);
    }

    /// <param name="detached">Completes if the query may take hours, so that another stream takes its place.</param>
    async Task CallAsync(MemberClient connection, TaskCompletionSource detached, CancellationToken stopping)
    {
        try
        {
            await connection.InvokeAsync(
                (channel, headers) => ServeOneAsync(new(channel), headers, detached, stopping),
                stopping
            );
        }
        catch (Exception)
        {
            // The member is unreachable or has canceled the query. Backups must continue in any case.
            await Task.Delay(RetryInterval, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Waits for one query and serves it.</summary>
    /// <returns><c>false</c> if the member closed the call without sending a query.</returns>
    async Task<bool> ServeOneAsync(
        Protocol.Backup.Backup.BackupClient member,
        Metadata headers,
        TaskCompletionSource detached,
        CancellationToken stopping
    )
    {
        using var call = member.ServeQueries(headers, cancellationToken: stopping);
        if (!await call.ResponseStream.MoveNext(stopping))
            return false;
        var query = call.ResponseStream.Current;
        var isLong = query.QueryCase == AgentQuery.QueryOneofCase.Administer;
        if (isLong)
            detached.TrySetResult();
        using var boost = isLong ? null : LowPriority.Boost();
        using var canceled = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        // The member closes the call when it has received the full response or no longer needs it.
        var end = call
            .ResponseStream.MoveNext(stopping)
            .ContinueWith(_ => canceled.CancelAsync(), TaskScheduler.Default)
            .Unwrap();
        try
        {
            await RespondAsync(query, call.RequestStream, canceled.Token);
        }
        catch (Exception e) when (!canceled.IsCancellationRequested)
        {
            var reason = e is StorageException or BackendFormatException or IOException
                ? e.Message
                : BackupException.From(e).Message;
            AgentLog.QueryFailed(logger, reason);
            await call.RequestStream.WriteAsync(new() { Error = reason, Failure = FailureOf(e) }, canceled.Token);
        }
        await call.RequestStream.CompleteAsync();
        await end;
        return true;
    }

    static QueryFailure FailureOf(Exception e) =>
        BackupException.From(e) switch
        {
            { Failure: BackupFailure.Unreachable or BackupFailure.Member } => QueryFailure.Transient,
            { Failure: BackupFailure.NotRecoverable or BackupFailure.Damaged } => QueryFailure.Lost,
            _ => QueryFailure.Unreadable,
        };

    async Task RespondAsync(
        AgentQuery query,
        IClientStreamWriter<AgentResponse> responses,
        CancellationToken cancellationToken
    )
    {
        if (query.QueryCase == AgentQuery.QueryOneofCase.Administer)
        {
            await new AgentAdministration(options, services, state, time).RespondAsync(
                query.Administer,
                responses,
                cancellationToken
            );
            return;
        }
        if (query.QueryCase == AgentQuery.QueryOneofCase.Backups)
        {
            var status = state.Status;
            var verification = await services.VerificationStore.LastAsync(status, cancellationToken);
            await responses.WriteAsync(
                new() { Backups = BackupsResponseMapper.Map(status, verification) },
                cancellationToken
            );
            return;
        }

        var member = await services.Member.StatusAsync(cancellationToken);
        var own = await services.Catalog.ReadAsync(member.DirectoryPath, cancellationToken);
        var earlier = new EarlierSets(services.Catalog, member.Ancestry, options.ClusterName, Open, time);
        var history = new RestoredHistoryReader(
            Open(services.Lineages.In(member.DirectoryPath).Past(own)),
            member.Ancestry?.Restore,
            () => earlier.OpenFormerAsync(cancellationToken)
        );
        var pieces = query.QueryCase switch
        {
            AgentQuery.QueryOneofCase.Content => history.ContentAsync(
                query.Content,
                () => earlier.OpenAtAsync(query.Content.At, cancellationToken),
                cancellationToken
            ),
            AgentQuery.QueryOneofCase.Changes => history.ChangesAsync(query.Changes, cancellationToken),
            _ => throw new BackupException(BackupFailure.Misconfigured, "the backup agent does not support this query"),
        };
        await foreach (var piece in pieces)
            await responses.WriteAsync(piece, cancellationToken);
    }

    BackupHistoryReader Open(CatalogContent content) =>
        new(content, services.Catalog, services.Reader, services.Scratch);
}
