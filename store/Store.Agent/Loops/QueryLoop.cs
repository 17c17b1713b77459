using Grpc.Core;
using Microsoft.Extensions.Logging;
using Store.Agent.Monitoring;
using Store.Agent.Queries;
using Store.Protocol.Backup;
using Store.State;
using Store.Storage;

namespace Store.Agent.Loops;

/// <summary>
/// Serves the member's queries about backups and compacted revisions (`Backup.ServeQueries`). The agent opens the
/// stream, so it needs no additional port or credentials.
/// </summary>
sealed class QueryLoop(AgentServices services, AgentState state, TimeProvider time, ILogger logger)
{
    /// <summary>What differs between two old moments is read from both at once.</summary>
    const int ConcurrentQueries = 2;

    static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    public Task RunAsync(CancellationToken stopping) =>
        Task.WhenAll(Enumerable.Range(0, ConcurrentQueries).Select(_ => ServeAsync(stopping)));

    async Task ServeAsync(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            var wait = TimeSpan.Zero;
            try
            {
                await services.Member.AskAsync(
                    (channel, headers) => ServeOneAsync(new(channel), headers, stopping),
                    stopping
                );
            }
            catch (Exception)
            {
                // The member is unreachable or has canceled the query. Backups must continue in any case.
                wait = RetryInterval;
            }
            await Task.Delay(wait, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <returns>False when the member ended the call without a query.</returns>
    async Task<bool> ServeOneAsync(Backup.BackupClient member, Metadata headers, CancellationToken stopping)
    {
        using var call = member.ServeQueries(headers, cancellationToken: stopping);
        if (!await call.ResponseStream.MoveNext(stopping))
            return false;
        var query = call.ResponseStream.Current;
        using var awaited = LowPriority.Boost();
        using var canceled = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        // The member ends the call when it has all, or wants no more.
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
            var why = e is StorageException or BackendFormatException or IOException
                ? e.Message
                : BackupException.Of(e).Message;
            AgentLog.NotAnswered(logger, why);
            await call.RequestStream.WriteAsync(new() { Error = why }, canceled.Token);
        }
        await call.RequestStream.CompleteAsync();
        await end;
        return true;
    }

    async Task RespondAsync(
        AgentQuery query,
        IClientStreamWriter<AgentResponse> answer,
        CancellationToken cancellationToken
    )
    {
        if (query.QueryCase == AgentQuery.QueryOneofCase.Backups)
        {
            var status = state.Status;
            var drill = await services.VerificationStore.LastAsync(status, cancellationToken);
            await answer.WriteAsync(new() { Backups = BackupsResponseMapper.Of(status, drill) }, cancellationToken);
            return;
        }

        var folder = (await services.Member.StatusAsync(cancellationToken)).Folder;
        var content = await services.Catalog.ReadAsync(folder, cancellationToken);
        var past = new BackupHistoryReader(content, services.Reader, services.Scratch);
        var pieces = query.QueryCase switch
        {
            AgentQuery.QueryOneofCase.Content => past.ContentAsync(query.Content, cancellationToken),
            AgentQuery.QueryOneofCase.Changes => past.ChangesAsync(query.Changes, cancellationToken),
            _ => throw new BackupException(BackupFailure.Misconfigured, "the backup agent does not support this query"),
        };
        await foreach (var piece in pieces)
            await answer.WriteAsync(piece, cancellationToken);
    }
}
