using System.Collections.Frozen;
using Grpc.Core;
using Store.Node.Replication;
using Store.Protocol.GrpcHealth;
using Store.Rpc.Calls;
using ServingStatus = Store.Protocol.GrpcHealth.HealthCheckResponse.Types.ServingStatus;

namespace Store.Api.Health;

/// <summary>
/// grpc.health.v1: the server as a whole (the empty name, all that etcd knows) and each service. A
/// member serves unless its state is known to be wrong; one without a leader still answers serializable reads, so its
/// clients must not be sent away.
/// </summary>
/// <param name="services">The names of the services that can be checked.</param>
public sealed class HealthService(INode loop, IEnumerable<string> services, TimeProvider time)
{
    static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(500);

    readonly FrozenSet<string> names = services.Append("").ToFrozenSet(StringComparer.Ordinal);

    public ValueTask<RpcResult> CheckAsync(HealthCheckRequest request, RpcCall call) =>
        new(
            names.Contains(request.Service)
                ? RpcResult.Of(new HealthCheckResponse { Status = Now })
                : new Status(StatusCode.NotFound, "unknown service")
        );

    /// <summary>The status now and each other one; a service that is not known may come later, says the protocol, so
    /// its watcher is told and kept.</summary>
    public async Task WatchAsync(HealthCheckRequest request, RpcCall call)
    {
        using var timer = new PeriodicTimer(LookInterval, time);
        var sent = ServingStatus.Unknown;
        do
        {
            var status = names.Contains(request.Service) ? Now : ServingStatus.ServiceUnknown;
            if (status != sent)
                await call.Stream!.WriteAsync(new HealthCheckResponse { Status = sent = status }, call.Aborted);
        } while (await timer.WaitForNextTickAsync(call.Aborted));
    }

    ServingStatus Now =>
        loop.Condition is State.StateCondition.Rebuilding or State.StateCondition.Halted
            ? ServingStatus.NotServing
            : ServingStatus.Serving;
}
