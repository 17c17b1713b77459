using System.Runtime.CompilerServices;
using Google.Protobuf;
using Store.Node.Replication;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Rpc.SlowLog;
using Store.State;

namespace Store.Rpc.Calls;

/// <summary>Proposals and linearizable reads on behalf of a call, which record their steps for the slow log.</summary>
public static class NodeCalls
{
    extension(INode node)
    {
        /// <summary>Adds the caller to the command, so that the state machine checks the permission again.</summary>
        public Task<Reply> ProposeAsync(Command command, RpcCall call)
        {
            if (!call.Credentials.IsNobody)
                (command.Username, command.AuthRevision) = (call.Credentials.User, call.Credentials.Revision);
            call.Trace?.Enter(RequestSteps.Leader);
            return node.ProposeAsync(command, call.Trace);
        }

        /// <summary>Proposes the command, and returns the state machine's response with a complete header.</summary>
        [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
        public async ValueTask<RpcResult> ProposeAsync<TResponse>(
            Command command,
            RpcCall call,
            MemberIdentity identity,
            Func<TResponse, ResponseHeader> headerOf
        )
            where TResponse : class, IMessage
        {
            var reply = await node.ProposeAsync(command, call);
            if (reply.Error != StoreError.None)
                return reply.Error;
            if (reply.Result!.Error != StoreError.None)
                return reply.Result.Error;
            var response = (TResponse)reply.Result.Response!;
            identity.Stamp(headerOf(response), node.Status);
            return RpcResult.Of(response);
        }

        public async ValueTask<StoreError> ReadIndexAsync(RpcCall call)
        {
            call.Trace?.Enter(RequestSteps.Leader);
            var error = await node.ReadIndexAsync(call.Aborted);
            call.Trace?.Enter(RequestSteps.Working);
            return error;
        }
    }
}
