using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.Calls;
using Store.Rpc.Wire;
using Store.State;

namespace Store.Rpc.Pipeline;

/// <summary>Decides how a learner responds to a call, so that a client that also knows a voter is served.</summary>
/// <remarks>
/// etcd 3.6 changed the status code of the rejection, and each Go client retries only the code of its own version:
/// <code>
///   client           reads                writes               watches
///   before 3.5.14    Unavailable          never                Unavailable
///   3.5.14 or later  Unavailable          Unavailable          Unavailable
///   3.6 or later     FailedPrecondition   FailedPrecondition   Unavailable
/// </code>
/// A client reports only its minor version, so a learner forwards the writes of all older clients, like a follower.
/// </remarks>
static class LearnerRule
{
    static readonly Version FirstWithFailedPrecondition = new(3, 6);

    static readonly Status Unavailable = new(
        StatusCode.Unavailable,
        StatusMapping.ToStatus(StoreError.NotSupportedForLearner).Detail
    );

    /// <summary>Returns the rejection, or the default value if the learner serves the call.</summary>
    public static RpcResult Check(RpcCall call, bool hasLeader)
    {
        if (call.Method.IsServedByLearners(call.Request))
            return default;
        if (call.Stream is not null)
            return Unavailable;
        var service = call.Method.Descriptor.Service;
        var isForKeys = service == KV.Descriptor || service == Lease.Descriptor;
        // Libraries for other languages report no version, and fail over on Unavailable, as gRPC recommends.
        var isOlder = ClientApiVersion.Of(call.Http.Request.Headers) is { } version
            ? version < FirstWithFailedPrecondition
            : isForKeys;
        if (!isOlder)
            return StoreError.NotSupportedForLearner;
        if (isForKeys && hasLeader && call.Method.Has(MethodTraits.Writes))
            return default;
        return Unavailable;
    }
}
