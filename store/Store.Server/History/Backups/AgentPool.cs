using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Grpc.Core;
using Store.Protocol;
using Store.Protocol.Backup;
using Store.State;

namespace Store.Server;

/// <summary>
/// The idle `Backup.ServeQueries` streams that backup agents keep open at this member. Each stream serves one query
/// about backups or compacted revisions.
/// </summary>
public sealed class AgentPool(TimeProvider time)
{
    /// <summary>An agent has few calls open, each for one question, and calls again at once when it has
    /// answered.</summary>
    static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(30);

    /// <summary>Of an answer: so long takes the largest store, not an agent that is well.</summary>
    static readonly TimeSpan AnswerMax = TimeSpan.FromMinutes(10);

    static readonly TimeSpan ReturnMax = TimeSpan.FromSeconds(3);
    static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(20);

    const string NoAgent = "no backup agent is connected to this member";
    const string Gone = "the backup agent was gone, or too slow, before its answer was whole: ask again";

    readonly ConcurrentDictionary<Line, bool> waiting = new();

    /// <summary>Of each client the request whose questions are answered: whoever asks all the time leaves a call of the
    /// agent's to others.</summary>
    readonly ConcurrentDictionary<Client, Asker> askers = new();
    int answering;
    long lastAnswer = long.MinValue;

    /// <summary>Until the agent has answered one question, or is gone.</summary>
    /// <param name="mayAnswer">Asked before the question: the call may be open for days, and its user may have lost the
    /// role meanwhile.</param>
    public async Task HoldAsync(
        IAsyncStreamReader<AgentResponse> answer,
        IServerStreamWriter<AgentQuery> question,
        Func<bool> mayAnswer,
        CancellationToken ended
    )
    {
        var line = new Line(answer, question, mayAnswer, ended);
        waiting[line] = true;
        await Task.WhenAny(line.Done, line.First);
        // Nobody has asked it anything: it has left, or speaks out of turn.
        if (!waiting.TryRemove(line, out _))
            await line.Done;
    }

    /// <param name="mayReadData">Whether the caller has <see cref="RequiredAccess.ReadCompacted"/>.</param>
    internal Asker For(Client client, bool mayReadData) => new(this, client, mayReadData);

    async IAsyncEnumerable<AgentResponse> AskAsync(
        Asker asker,
        AgentQuery question,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        // All data from backups passes here. Without an agent, the role would not help.
        if (question.QueryCase != AgentQuery.QueryOneofCase.Backups && !asker.MayReadData)
            throw waiting.IsEmpty && Volatile.Read(ref answering) == 0 ? Unanswered(NoAgent) : RoleRequired;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(AnswerMax);
        using var line = await BeginAsync(asker, question, limit.Token, cancellationToken);
        Interlocked.Increment(ref answering);
        try
        {
            for (
                var isThere = true;
                isThere;
                isThere = await TryAsync(() => line.NextAsync(limit.Token), cancellationToken)
            )
                yield return line.Current is { ResultCase: AgentResponse.ResultOneofCase.Error } piece
                    ? throw Unanswered(piece.Error)
                    : line.Current;
        }
        finally
        {
            Volatile.Write(ref lastAnswer, time.GetTimestamp());
            Interlocked.Decrement(ref answering);
        }
    }

    /// <summary>A line whose agent has begun to answer. One that was lost while it waited shows only now: then another
    /// is asked, once.</summary>
    async Task<Line> BeginAsync(
        Asker asker,
        AgentQuery question,
        CancellationToken limit,
        CancellationToken cancellationToken
    )
    {
        for (var isLast = false; ; isLast = true)
        {
            var line = await TakeAsync(asker, cancellationToken);
            Interlocked.Increment(ref answering);
            try
            {
                await TryAsync(() => line.Questions.WriteAsync(question, limit), cancellationToken);
                if (await TryAsync(() => line.NextAsync(limit), cancellationToken))
                    return line;
                throw Unanswered(Gone);
            }
            catch (RpcException) when (!isLast && !limit.IsCancellationRequested)
            {
                line.Dispose();
            }
            catch
            {
                line.Dispose();
                throw;
            }
            finally
            {
                Volatile.Write(ref lastAnswer, time.GetTimestamp());
                Interlocked.Decrement(ref answering);
            }
        }
    }

    static async Task<T> TryAsync<T>(Func<Task<T>> speak, CancellationToken asked)
    {
        try
        {
            return await speak();
        }
        catch (Exception e)
            when (e is IOException or InvalidOperationException or OperationCanceledException
                && !asked.IsCancellationRequested
            )
        {
            throw Unanswered(Gone);
        }
    }

    static Task<bool> TryAsync(Func<Task> speak, CancellationToken asked) =>
        TryAsync(
            async () =>
            {
                await speak();
                return true;
            },
            asked
        );

    async Task<Line> TakeAsync(Asker asker, CancellationToken cancellationToken)
    {
        for (var started = time.GetTimestamp(); ; )
        {
            var mayAsk = askers.GetOrAdd(asker.Client, asker) == asker;
            foreach (var (line, _) in waiting)
            {
                if (!mayAsk || !waiting.TryRemove(line, out _) || line.Ended.IsCancellationRequested)
                    continue;
                if (line.MayAnswer)
                    return line;
                // Whoever still may calls again, with a new login.
                line.Dispose();
                Volatile.Write(ref lastAnswer, time.GetTimestamp());
            }
            var isBusy = !mayAsk || Volatile.Read(ref answering) > 0;
            var last = Volatile.Read(ref lastAnswer);
            if (!isBusy && (last == long.MinValue || time.GetElapsedTime(last) > ReturnMax))
                throw Unanswered(NoAgent);
            if (time.GetElapsedTime(started) > WaitMax)
                throw Unanswered("the backup agent is still answering others: ask again later");
            await Task.Delay(LookInterval, time, cancellationToken);
        }
    }

    /// <summary>Nothing of such an answer is used: somebody may have taken the agent over.</summary>
    public static RpcException SomethingElse =>
        Unanswered("the backup agent has answered something else than it was asked, and may be in wrong hands");

    static RpcException RoleRequired =>
        new(
            new(
                StatusCode.PermissionDenied,
                $"etcdserver: permission denied: this revision is compacted, and reading it from backups"
                    + $" requires the role {AuthView.History}"
            ),
            new Metadata { { AuthSetup.RequiredRoleTrailer, AuthView.History } }
        );

    public static RpcException Unanswered(string why) => new(new(StatusCode.OutOfRange, why));

    /// <summary>One request of a client. It may ask several things at once, and the client's next one waits until all
    /// are answered.</summary>
    internal sealed class Asker(AgentPool agents, Client client, bool mayReadData)
    {
        int questions;

        public Client Client => client;

        public bool MayReadData => mayReadData;

        /// <summary>The pieces of the answer, as they come.</summary>
        /// <exception cref="RpcException">There is no agent, or it has no answer: the message says why.</exception>
        public async IAsyncEnumerable<AgentResponse> AskAsync(
            AgentQuery question,
            [EnumeratorCancellation] CancellationToken cancellationToken
        )
        {
            questions++;
            try
            {
                await foreach (var piece in agents.AskAsync(this, question, cancellationToken))
                    yield return piece;
            }
            finally
            {
                if (--questions == 0)
                    agents.askers.TryRemove(new(client, this));
            }
        }
    }

    /// <summary>Disposed of when it was asked, and so given back to the agent.</summary>
    sealed class Line : IDisposable
    {
        readonly TaskCompletionSource done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        readonly CancellationTokenRegistration gone;
        readonly IAsyncStreamReader<AgentResponse> answer;
        readonly Func<bool> mayAnswer;
        bool isBegun;

        public Line(
            IAsyncStreamReader<AgentResponse> answer,
            IServerStreamWriter<AgentQuery> questions,
            Func<bool> mayAnswer,
            CancellationToken ended
        )
        {
            (this.answer, Questions, this.mayAnswer, Ended) = (answer, questions, mayAnswer, ended);
            First = answer.MoveNext(ended);
            gone = ended.Register(() => done.TrySetResult());
        }

        public IServerStreamWriter<AgentQuery> Questions { get; }

        public CancellationToken Ended { get; }

        public bool MayAnswer => mayAnswer();

        public Task Done => done.Task;

        /// <summary>The first piece, or that there is none.</summary>
        public Task<bool> First { get; }

        public AgentResponse Current => answer.Current;

        public Task<bool> NextAsync(CancellationToken cancellationToken)
        {
            if (isBegun)
                return answer.MoveNext(cancellationToken);
            isBegun = true;
            return First.WaitAsync(cancellationToken);
        }

        public void Dispose()
        {
            gone.Dispose();
            done.TrySetResult();
        }
    }
}
