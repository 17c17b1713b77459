using Grpc.Core;
using Microsoft.Extensions.Logging;
using Store.Protocol.Backup;
using Store.State;
using Store.Storage;

namespace Store.Agent;

/// <summary>
/// Serves the member's queries about backups and compacted revisions (`Backup.ServeQueries`). The agent opens the
/// stream, so it needs no additional port or credentials.
/// </summary>
sealed class QueryLoop(AgentServices parts, AgentState state, TimeProvider time, ILogger logger)
{
    /// <summary>What differs between two old moments is read from both at once.</summary>
    const int Lines = 2;

    static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    /// <summary>Until the member has been updated.</summary>
    static readonly TimeSpan UnknownInterval = TimeSpan.FromMinutes(1);

    public Task RunAsync(CancellationToken stopping) =>
        Task.WhenAll(Enumerable.Range(0, Lines).Select(_ => WaitForQuestionsAsync(stopping)));

    async Task WaitForQuestionsAsync(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            var wait = TimeSpan.Zero;
            try
            {
                await parts.Member.AskAsync(
                    (channel, headers) => AnswerOneAsync(new(channel), headers, stopping),
                    stopping
                );
            }
            catch (Exception e)
            {
                // The member is away, or nobody waits for the answer any more. Whatever it is: others take backups
                // meanwhile, and go on.
                wait = e.InnerException is RpcException { StatusCode: StatusCode.Unimplemented }
                    ? UnknownInterval
                    : RetryInterval;
            }
            await Task.Delay(wait, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <returns>False when the member ended the call without a question.</returns>
    async Task<bool> AnswerOneAsync(Backup.BackupClient member, Metadata headers, CancellationToken stopping)
    {
        using var call = member.ServeQueries(headers, cancellationToken: stopping);
        if (!await call.ResponseStream.MoveNext(stopping))
            return false;
        var question = call.ResponseStream.Current;
        using var awaited = LowPriority.Answer();
        using var unwanted = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        // The member ends the call when it has all, or wants no more.
        var end = call
            .ResponseStream.MoveNext(stopping)
            .ContinueWith(_ => unwanted.CancelAsync(), TaskScheduler.Default)
            .Unwrap();
        try
        {
            await AnswerAsync(question, call.RequestStream, unwanted.Token);
        }
        catch (Exception e) when (!unwanted.IsCancellationRequested)
        {
            var why = e is StorageException or BackendFormatException or IOException
                ? e.Message
                : BackupException.Of(e).Message;
            AgentLog.NotAnswered(logger, why);
            await call.RequestStream.WriteAsync(new() { Error = why }, unwanted.Token);
        }
        await call.RequestStream.CompleteAsync();
        await end;
        return true;
    }

    async Task AnswerAsync(
        AgentQuery question,
        IClientStreamWriter<AgentResponse> answer,
        CancellationToken cancellationToken
    )
    {
        if (question.QueryCase == AgentQuery.QueryOneofCase.Backups)
        {
            var status = state.Status;
            var drill = await parts.VerificationStore.LastAsync(status, cancellationToken);
            await answer.WriteAsync(new() { Backups = BackupsResponseMapper.Of(status, drill) }, cancellationToken);
            return;
        }

        var folder = (await parts.Member.StatusAsync(cancellationToken)).Folder;
        var content = await parts.Catalog.ReadAsync(folder, cancellationToken);
        var past = new BackupHistoryReader(content, parts.Reader, parts.Scratch);
        var pieces = question.QueryCase switch
        {
            AgentQuery.QueryOneofCase.Content => past.ContentAsync(question.Content, cancellationToken),
            AgentQuery.QueryOneofCase.Changes => past.ChangesAsync(question.Changes, cancellationToken),
            _ => throw new BackupException(
                BackupFailure.Misconfigured,
                "the backup agent is of an earlier version than the member, and does not know this question"
            ),
        };
        await foreach (var piece in pieces)
            await answer.WriteAsync(piece, cancellationToken);
    }
}
