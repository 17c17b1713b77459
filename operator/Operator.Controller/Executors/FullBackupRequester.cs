using k8s.Models;
using Operator.Api;
using Operator.Controller.Errors;
using Operator.Controller.KubernetesApi;
using Operator.Controller.LeaderElection;
using Operator.Controller.Members;
using Operator.Controller.Observers;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Tls;

namespace Operator.Controller.Executors;

/// <summary>
/// Requests a full backup from an agent over mTLS. With authentication, the request also proves the agent's password.
/// </summary>
sealed class FullBackupRequester(
    KubeApi api,
    MemberClient members,
    AgentClient agents,
    AuthObserver authentication,
    Fence fence,
    TimeProvider time
)
{
    public async Task<ReconcileError?> RequestAsync(
        StoreCluster cluster,
        MemberName member,
        StoreBackupStatus status,
        IReadOnlyList<V1Pod> pods,
        CancellationToken cancellation
    )
    {
        fence.Require();
        // Certificates are read for each request: there are few.
        var view = await new CertificateObserver(api).AddToAsync(
            new ClusterView
            {
                Cluster = cluster,
                Features = Planner.Features,
                ObservedAt = time.GetUtcNow().UtcDateTime,
                DefaultImage = "",
                Pods = pods,
            },
            cancellation
        );
        if (view.Tls.SecretsError is { } unread)
            return new SecretsUnreadableError("the Secrets of the cluster's certificates", unread);
        if (members.AgentOf(view, member) is not { } address)
            return null;
        var login = (await authentication.ReadSecretsAsync(view, cancellation))?.Agents;
        if (login?.Unread is { } refused)
            return new SecretsUnreadableError("the Secret of the agent's login", refused);
        return await agents.RequestFullBackupAsync(address, member, status.After ?? "", login?.Password, cancellation);
    }
}
