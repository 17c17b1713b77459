using System.Buffers;
using System.IO.Pipelines;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Replicated;
using Store.State;

namespace Store.Server;

/// <summary>What a unary handler came to: an error of the store, a message, or the rows of a range. Errors are values:
/// on .NET an exception costs more than a Put.</summary>
readonly struct RpcResult
{
    readonly IMessage? message;
    readonly EncodedResponse? range;

    readonly string? refusal;
    readonly IDisposable? held;

    RpcResult(
        StoreError error,
        IMessage? message,
        EncodedResponse? range,
        string? refusal = null,
        IDisposable? held = null
    )
    {
        (this.refusal, this.held) = (refusal, held);
        Error = error;
        this.message = message;
        this.range = range;
    }

    public StoreError Error { get; }

    /// <summary>The call has failed: either with an error of the store or with a text of its own.</summary>
    public bool Failed => Error != StoreError.None || Refused;

    public bool Refused => refusal is not null;

    public Status Status => refusal is null ? StatusMapping.ToStatus(Error) : new(StatusCode.Unknown, refusal);

    /// <summary>Null for an error and for a range.</summary>
    public IMessage? Message => message;

    /// <summary>Of the encoded message; zero for an error.</summary>
    public long SizeBytes => message?.CalculateSize() ?? range?.SizeBytes ?? 0;

    public static RpcResult Of(IMessage message) => new(StoreError.None, message, null);

    public static RpcResult Of(EncodedResponse range) => new(StoreError.None, null, range);

    /// <summary>For what is no error of the store: etcd gives such texts the code Unknown.</summary>
    public static RpcResult Refuse(string text) => new(StoreError.None, null, null, text);

    /// <summary>The same answer, which gives this back once it is on its way.</summary>
    public RpcResult Holding(IDisposable lease) => new(Error, message, range, refusal, lease);

    /// <summary>What was found, in another message: it holds what this answer does.</summary>
    public RpcResult As(IMessage other) => new(Error, other, null, held: held);

    public static implicit operator RpcResult(StoreError error) => new(error, null, null);

    /// <summary>Writes the encoded message; only a large range waits for the client on the way.</summary>
    public ValueTask WriteAsync(PipeWriter writer, SendTimeout sendTimeout)
    {
        if (range is not null)
            return range.WriteAsync(writer, sendTimeout);
        message!.WriteTo((IBufferWriter<byte>)writer);
        return default;
    }

    /// <summary>Gives back what the answer holds; called once it is on its way.</summary>
    public void Release()
    {
        range?.Release();
        held?.Dispose();
    }
}

/// <summary>Who calls, lazily: making a cancellation token costs, and most requests end before they could be
/// cancelled.</summary>
/// <param name="credentials">As the door has established them; nobody's while authentication is off.</param>
/// <param name="request">Null for calls that nobody watches.</param>
readonly struct RpcCall(
    Microsoft.AspNetCore.Http.HttpContext http,
    Credentials credentials = default,
    RunningRequest? request = null
)
{
    public RunningRequest? Request => request;

    /// <summary>The same caller, let in.</summary>
    public RpcCall As(RpcCall known) => new(http, known.Credentials, request);

    Credentials Credentials => credentials;

    public Microsoft.AspNetCore.Http.HttpContext Http => http;

    public CancellationToken Aborted => http.RequestAborted;

    public Client Client => ClientConnection.Of(http);

    public bool IsNobody => credentials.IsNobody;

    public ValueTask<FairLimiter.Permit> TakeMemoryAsync(FairLimiter memory, long bytes) =>
        TakeTurnAsync(memory, bytes);

    /// <summary>Takes the memory of an answer before there is one. The client holds it until it has taken the answer; a
    /// call that fails gives it back at once.</summary>
    public async ValueTask<RpcResult> WithMemoryAsync(
        FairLimiter memory,
        long bytes,
        Func<ValueTask<RpcResult>> answerAsync
    )
    {
        var lease = await TakeMemoryAsync(memory, bytes);
        var answered = false;
        try
        {
            var answer = await answerAsync();
            answered = !answer.Failed;
            return answered ? answer.Holding(lease) : answer;
        }
        finally
        {
            if (!answered)
                lease.Dispose();
        }
    }

    public ValueTask<FairLimiter.Permit> TakeTurnAsync(FairLimiter limiter, long cost)
    {
        var turn = limiter.AcquireAsync(Client, cost, Aborted);
        return request?.TakeTurnAsync(turn) ?? turn;
    }

    /// <summary>Whether the caller may read each of the keys, for what was found only after the door had let it
    /// in.</summary>
    public StoreError CheckRead(AuthView auth, IEnumerable<ReadOnlyMemory<byte>> keys) =>
        auth.Enabled
            ? Authorization.Check(
                auth,
                credentials,
                new(AccessKind.Keys)
                {
                    Keys =
                    [
                        .. keys.Select(key => new KeyAccess(
                            Writes: false,
                            UnsafeByteOperations.UnsafeWrap(key),
                            ByteString.Empty
                        )),
                    ],
                },
                static _ => null
            )
            : StoreError.None;

    /// <summary>Writes into the command who asks, to be checked again when it is applied.</summary>
    public void Sign(Command command)
    {
        if (credentials.IsNobody)
            return;
        command.Username = credentials.User;
        command.AuthRevision = credentials.Revision;
    }
}
