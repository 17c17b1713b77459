using k8s.Models;
using Operator.Controller.Errors;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;
using Operator.Controller.LeaderElection;
using Operator.Controller.Members;
using Operator.Controller.Observers;
using Operator.Core.Auth;
using Operator.Core.Bootstrap;
using Operator.Core.Membership;
using Operator.Core.Model;
using Operator.Core.Replication;
using Operator.Core.Tenants;
using Operator.Core.Upgrade;
using Operator.Core.Workload;

namespace Operator.Controller.Executors;

/// <summary>Executes one step of a plan. Like all executors, it returns null on success.</summary>
sealed class Executor(
    KubeApi api,
    Caches caches,
    MemberPool members,
    AuthObserver authentication,
    LoginTokens tokens,
    TenantHosts tenants,
    EventRecorder events,
    LeadershipGuard guard
)
{
    readonly DriftReporter drift = new(events);
    readonly MemberExecutor membership = new(members, tokens);
    readonly AuthExecutor auth = new(members, authentication, tokens);
    readonly ReplicationExecutor replication = new(new ReplicationObserver(api, members, authentication));

    public Task<ReconcileError?> ExecuteAsync(ClusterView view, Step step, CancellationToken cancellation)
    {
        guard.Require();
        var writer = new ObjectWriter(api, caches, view, cancellation);
        return step switch
        {
            MemberChange change => membership.ExecuteAsync(view, change, cancellation),
            AuthChange change => auth.ExecuteAsync(writer, change, cancellation),
            ReplicationChange change => replication.ExecuteAsync(writer, change, cancellation),
            TenantsChange change => ChangeTenantsAsync(tenants.Connect(view.Cluster, cancellation), change),
            FinalizeUpgrade finalize => FinalizeAsync(view, finalize, cancellation),
            Step.ClaimChange change => new ClaimExecutor(writer).ExecuteAsync(change),
            Step.CertificateChange change => new CertificateExecutor(writer).ExecuteAsync(change),
            Step.Apply { Object: V1Secret secret } => new CertificateExecutor(writer).ApplyAsync(secret),
            Step.ObjectChange change => new ObjectExecutor(writer, caches, drift).ExecuteAsync(change),
            DryRunPod attempt => new DryRunExecutor(api, caches).ExecuteAsync(view, attempt, cancellation),
            Step.Journal or MintToken => throw new InvalidOperationException(
                $"{step.GetType().Name} is written with the status, not executed"
            ),
        };
    }

    async Task<ReconcileError?> FinalizeAsync(ClusterView view, FinalizeUpgrade step, CancellationToken cancellation) =>
        UpgradeClient.Connect(members, view, authentication.TokenOf(view.Cluster), cancellation) is { } client
            ? await client.FinalizeAsync(step.FeatureLevel)
            : new NoMemberAvailableError();

    static async Task<ReconcileError?> ChangeTenantsAsync(TenantClient? client, TenantsChange step) =>
        (client, step) switch
        {
            (null, _) => new NoMemberAvailableError(),
            (_, ConfigureTenants configure) => await client.ConfigureAsync(configure.Settings),
            (_, RevokeTenantUsers revoke) => await client.Users.DeleteAsync(revoke.Users),
        };
}
