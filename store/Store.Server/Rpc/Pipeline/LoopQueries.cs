using Store.State;

namespace Store.Server;

/// <summary>Small questions that services and health checks ask of the loop's newest state.</summary>
static class LoopQueries
{
    extension(INode loop)
    {
        /// <summary>The same for a caller, whose request tells what it waits for.</summary>
        public async ValueTask<StoreError> ReadIndexAsync(RpcCall call)
        {
            call.Request?.Enter(RequestSteps.Leader);
            var error = await loop.ReadIndexAsync(call.Aborted);
            call.Request?.Enter(RequestSteps.Working);
            return error;
        }
    }
}
