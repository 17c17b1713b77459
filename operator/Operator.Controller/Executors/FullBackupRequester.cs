using k8s.Models;
using Operator.Api;
using Operator.Controller.Errors;
using Operator.Controller.KubernetesApi;
using Operator.Controller.LeaderElection;
using Operator.Controller.Members;
using Operator.Controller.Observers;
using Operator.Core;
using Operator.Core.Auth;
using Operator.Core.Backup;
using Operator.Core.Model;
using Operator.Core.Tls;

namespace Operator.Controller.Executors;

/// <summary>
/// Requests a full backup from an agent over mTLS. If authentication is enabled, the request also proves knowledge of
/// the agent's password.
/// </summary>
sealed class FullBackupRequester(
    KubeApi api,
    MemberPool members,
    AgentClient agents,
    AuthObserver authentication,
    LeadershipGuard guard,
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
        guard.Require();
        // Backup requests are rare, so the certificates are read again for every request.
        var view = await new CertificateObserver(api).AddToAsync(
            new ClusterView
            {
                Cluster = cluster,
                Features = Planner.Features,
                Rules = RuleList.All,
                ObservedAt = time.GetUtcNow().UtcDateTime,
                DefaultImage = "",
                Pods = pods,
            },
            cancellation
        );
        if (view.Tls.SecretsError is { } readError)
            return new SecretsUnreadableError("the cluster's certificate Secrets", readError);
        if (members.AgentEndpointOf(view, member) is not { } address)
            return null;
        var secrets = await authentication.ReadSecretsAsync(view, cancellation);
        var isRoot = pods.Any(pod => pod.Name() == member.Pod && AgentContainer.UsesSetupPassword(pod));
        var login = isRoot ? secrets?.Operator : secrets?.Agents;
        if (login?.ReadError is { } rejected)
            return new SecretsUnreadableError("the Secret with the backup agent's password", rejected);
        return await agents.RequestFullBackupAsync(
            address,
            member,
            status.PreviousFullBackup ?? "",
            verify: status.Id,
            isRoot ? OwnedSecret.Text(login?.Secret, SystemUser.SetupKey) : login?.Password,
            cancellation
        );
    }
}
