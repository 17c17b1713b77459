using Google.Protobuf;
using Grpc.Core;

namespace Chaos.Tests;

enum Outcome
{
    Acknowledged,

    /// <summary>The request must never take effect.</summary>
    Rejected,

    /// <summary>The request may take effect once, at any time after its start.</summary>
    Unknown,
}

/// <summary>One request and its result, as the client saw them. Times count from the start of the run.</summary>
sealed class Call(string user, string member, IMessage request, IMessage? response)
{
    public string User => user;
    public string Member => member;
    public IMessage Request => request;

    /// <summary>The response, or <c>null</c> after an error.</summary>
    public IMessage? Response => response;

    public required TimeSpan Start { get; init; }
    public required TimeSpan End { get; init; }
    public Status Status { get; init; }

    /// <summary>Whether the client had a connection on which it could send the request.</summary>
    public bool WasSent { get; init; } = true;

    /// <summary>Whether a range was read with RangeStream. The response is then the sum of its chunks.</summary>
    public bool IsStreamed { get; init; }

    public string Keyspace => Users.KeyspaceOf(user);

    /// <summary>The revision in the header of the response, or 0.</summary>
    public long Revision =>
        (response?.Descriptor.FindFieldByName("header").Accessor.GetValue(response) as ResponseHeader)?.Revision ?? 0;

    public Outcome Outcome =>
        response is not null ? Outcome.Acknowledged
        : WasSent && IsIndefinite(Status.StatusCode) ? Outcome.Unknown
        : Outcome.Rejected;

    public bool IsLinearizable =>
        request is TxnRequest txn
            ? !txn.Success.Concat(txn.Failure).All(operation => operation.RequestRange is { Serializable: true })
            : request is PutRequest or DeleteRangeRequest or RangeRequest { Serializable: false };

    public bool IsReadOnlyTransaction =>
        request is TxnRequest txn
        && txn.Success.Concat(txn.Failure).All(operation => operation.RequestRange is not null);

    /// <summary>Whether a transaction would have written if its comparison had held, and wrote nothing.</summary>
    public bool IsFailedSwap => response is TxnResponse { Succeeded: false } && !IsReadOnlyTransaction && !ChangedKeys;

    /// <summary>Whether the response reports that this request created its revision.</summary>
    public bool ChangedKeys => ReportsChange(response);

    public override string ToString() =>
        $"{Start.TotalSeconds:F3}-{End.TotalSeconds:F3} {user}@{member} {request.Descriptor.Name}"
        + $"{(IsStreamed ? " (streamed)" : "")} {MessageText.Of(request)} -> "
        + (response is null ? $"{Outcome}: {Status.StatusCode}: {Status.Detail}" : MessageText.Of(response));

    static bool IsIndefinite(StatusCode code) =>
        code
            is StatusCode.Cancelled
                or StatusCode.DataLoss
                or StatusCode.DeadlineExceeded
                or StatusCode.Internal
                or StatusCode.Unavailable
                or StatusCode.Unknown;

    static bool ReportsChange(IMessage? response) =>
        response switch
        {
            PutResponse or DeleteRangeResponse { Deleted: > 0 } => true,
            TxnResponse txn => txn.Responses.Any(each =>
                ReportsChange(each.ResponsePut ?? each.ResponseDeleteRange ?? (IMessage)each.ResponseTxn)
            ),
            _ => false,
        };
}
