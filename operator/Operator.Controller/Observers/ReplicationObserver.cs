using k8s.Models;
using Operator.Api;
using Operator.Controller.KubernetesApi;
using Operator.Controller.Members;
using Operator.Core.Model;
using Operator.Core.Replication;

namespace Operator.Controller.Observers;

/// <summary>Reads a cluster's role and link, and checks the Secret with its key.</summary>
sealed class ReplicationObserver(KubeApi api, MemberPool members, AuthObserver authentication)
{
    /// <summary>The role is read even without spec.replication, because the field may have been removed.</summary>
    /// <param name="view">The cluster view, including the members' reports and the state of authentication.</param>
    public async Task<ReplicationObservation> ObserveAsync(ClusterView view, CancellationToken cancellation)
    {
        var state = Connect(view, cancellation) is { } client ? (await client.StatusAsync()).State : null;
        return new ReplicationObservation(state) { SecretError = await CheckSecretAsync(view, cancellation) };
    }

    /// <summary>Returns a client, or <c>null</c> if no member is available.</summary>
    public ReplicationClient? Connect(ClusterView view, CancellationToken cancellation) =>
        members.TrustedVoterOf(view) is { } member
            ? new ReplicationClient(members.Session(member, authentication.TokenOf(view.Cluster), cancellation))
            : null;

    async Task<Decision.Decline?> CheckSecretAsync(ClusterView view, CancellationToken cancellation)
    {
        if (view.Spec.Replication is not { CredentialsSecret.Name: var name } spec)
            return null;
        var (secret, error) = await api.GetAsync<V1Secret>(new ObjectKey(view.Namespace, name), cancellation);
        return error is { NotFound: false } ? Unreadable(view, name, $"{error}") : ReplicationKey.Check(spec, secret);
    }

    static Decision.Decline Unreadable(ClusterView view, string secret, string error) =>
        new(
            Reason.ObjectUnreadable,
            $"the operator cannot read Secret {secret}; add {view.Namespace} to the chart's rbac.secretNamespaces:"
                + $" {error}"
        );
}
