using System.Collections.Frozen;
using Grpc.Core;
using Store.Node.Loop;
using Store.Protocol.GrpcHealth;
using Store.Rpc.Calls;
using Store.State.Replicas;
using ServingStatus = Store.Protocol.GrpcHealth.HealthCheckResponse.Types.ServingStatus;

namespace Store.Api.Health;

/// <summary>
/// Implements <c>grpc.health.v1</c> for each service and for the whole server. The empty service name refers to the
/// whole server and is the only name that etcd supports. A member reports SERVING unless its state is known to be
/// corrupt. A member without a leader can still serve serializable reads, so clients must not be directed away from it.
/// </summary>
/// <param name="services">The names of the services that can be checked.</param>
public sealed class HealthService(INode node, IEnumerable<string> services, TimeProvider time)
{
    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    readonly FrozenSet<string> names = services.Append("").ToFrozenSet(StringComparer.Ordinal);

    public ValueTask<RpcResult> CheckAsync(HealthCheckRequest request, RpcCall call) =>
        new(
            names.Contains(request.Service)
                ? RpcResult.Of(new HealthCheckResponse { Status = CurrentStatus })
                : new Status(StatusCode.NotFound, "unknown service")
        );

    /// <summary>
    /// Streams the current status and every change. For an unknown service, the stream reports SERVICE_UNKNOWN and
    /// remains open, because the protocol allows the service to be registered later.
    /// </summary>
    public async Task WatchAsync(HealthCheckRequest request, RpcCall call)
    {
        using var timer = new PeriodicTimer(PollInterval, time);
        var sent = ServingStatus.Unknown;
        do
        {
            var status = names.Contains(request.Service) ? CurrentStatus : ServingStatus.ServiceUnknown;
            if (status != sent)
                await call.Stream!.WriteAsync(new HealthCheckResponse { Status = sent = status }, call.Aborted);
        } while (await timer.WaitForNextTickAsync(call.Aborted));
    }

    ServingStatus CurrentStatus =>
        node.StateError != State.StoreError.None || node.Condition == StateCondition.Halted
            ? ServingStatus.NotServing
            : ServingStatus.Serving;
}
