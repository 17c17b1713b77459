using System.Runtime.CompilerServices;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.State;

namespace Store.Server;

/// <summary>Answers to what goes through the log: what came of it, under a header that says who answers.</summary>
static class Proposals
{
    extension(INode loop)
    {
        /// <summary>Proposes in the caller's name. Not cancelled with the call: what is proposed may be applied anyway,
        /// and the wait is bounded by the request timeout.</summary>
        public ValueTask<RpcResult> ProposeAsync<TResponse>(
            Command command,
            RpcCall call,
            MemberIdentity identity,
            Func<TResponse, ResponseHeader> headerOf
        )
            where TResponse : class, IMessage
        {
            call.Sign(command);
            call.Request?.Enter(RequestSteps.Leader);
            return loop.AnswerAsync(loop.ProposeAsync(command, call.Request), identity, headerOf);
        }

        [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
        public async ValueTask<RpcResult> AnswerAsync<TResponse>(
            Task<Reply> proposed,
            MemberIdentity identity,
            Func<TResponse, ResponseHeader> headerOf
        )
            where TResponse : class, IMessage
        {
            var reply = await proposed;
            if (reply.Error != StoreError.None)
                return reply.Error;
            if (reply.Result!.Error != StoreError.None)
                return reply.Result.Error;
            var response = (TResponse)reply.Result.Response!;
            identity.Stamp(headerOf(response), loop.Status);
            return RpcResult.Of(response);
        }
    }
}
