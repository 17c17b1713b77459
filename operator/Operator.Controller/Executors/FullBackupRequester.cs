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
/// Requests a full backup or its release from an agent over mTLS. If authentication is enabled, the request also
/// proves knowledge of the agent's password.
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
    public Task<ReconcileError?> RequestAsync(
        StoreCluster cluster,
        MemberName member,
        StoreBackupStatus status,
        IReadOnlyList<V1Pod> pods,
        CancellationToken cancellation
    ) =>
        SendAsync(
            cluster,
            member,
            pods,
            (agent, password) =>
                agents.RequestFullBackupAsync(
                    agent,
                    member,
                    status.PreviousFullBackup ?? "",
                    verify: status.Id,
                    keep: status.Hold,
                    password,
                    cancellation
                ),
            cancellation
        );

    /// <summary>Returns whether the member's agent accepted the release of all the holds.</summary>
    public async Task<bool> ReleaseAsync(
        StoreCluster cluster,
        MemberName member,
        IReadOnlyList<string> holds,
        IReadOnlyList<V1Pod> pods,
        CancellationToken cancellation
    )
    {
        var isAccepted = false;
        await SendAsync(
            cluster,
            member,
            pods,
            async (agent, password) =>
            {
                isAccepted = true;
                foreach (var hold in holds)
                    isAccepted = isAccepted && await agents.ReleaseAsync(agent, hold, password, cancellation);
                return null;
            },
            cancellation
        );
        return isAccepted;
    }

    async Task<ReconcileError?> SendAsync(
        StoreCluster cluster,
        MemberName member,
        IReadOnlyList<V1Pod> pods,
        Func<MemberEndpoint, string?, Task<ReconcileError?>> send,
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
        if (
            AgentContainer.PodOf(member, pods) is not { } pod
            || members.AgentEndpointOf(view, member, pod) is not { } address
        )
            return null;
        var secrets = await authentication.ReadSecretsAsync(view, cancellation);
        var isRoot = AgentContainer.UsesSetupPassword(pod);
        var login = isRoot ? secrets?.Operator : secrets?.Agents;
        if (login?.ReadError is { } rejected)
            return new SecretsUnreadableError("the Secret with the backup agent's password", rejected);
        return await send(address, isRoot ? OwnedSecret.Text(login?.Secret, SystemUser.SetupKey) : login?.Password);
    }
}
