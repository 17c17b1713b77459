using k8s.Models;
using Operator.Api;
using Operator.Controller.KubernetesApi;
using Operator.Controller.Members;
using Operator.Core.Model;
using Operator.Core.Replication;

namespace Operator.Controller.Observers;

/// <summary>Reads a cluster's role and link, and the Secrets of its source.</summary>
sealed class ReplicationObserver(KubeApi api, MemberClient members, AuthObserver authentication)
{
    /// <summary>The role is read even without spec.replication, because a standby can fence any primary.</summary>
    /// <param name="view">The cluster view, including the members' reports and the state of authentication.</param>
    public async Task<ClusterView> AddToAsync(ClusterView view, CancellationToken cancellation)
    {
        var state = Connect(view, cancellation) is { } client ? (await client.StatusAsync()).State : null;
        var (credentials, error) = await ReadCredentialsAsync(view, cancellation);
        return view.With(
            new ReplicationObservation(state) { SourceVersion = credentials?.Version, SourceError = error }
        );
    }

    /// <summary>Returns a client, or <c>null</c> if no member is available.</summary>
    public ReplicationClient? Connect(ClusterView view, CancellationToken cancellation) =>
        members.TrustedVoterOf(view) is { } member
            ? new ReplicationClient(members.Session(member, authentication.TokenOf(view.Cluster), cancellation))
            : null;

    /// <summary>Returns the credentials or an error. Both are <c>null</c> if the spec has no source.</summary>
    public async Task<(SourceCredentials? Credentials, Decision.Decline? Error)> ReadCredentialsAsync(
        ClusterView view,
        CancellationToken cancellation
    )
    {
        if (view.Spec.Replication?.Source is null)
            return default;
        var secrets = new Dictionary<string, V1Secret>(StringComparer.Ordinal);
        foreach (var name in SourceCredentials.SecretNames(view.Spec))
        {
            var (secret, error) = await api.GetAsync<V1Secret>(new ObjectKey(view.Namespace, name), cancellation);
            if (error is { NotFound: false })
                return (null, Unreadable(view, name, $"{error}"));
            if (secret is not null)
                secrets[name] = secret;
        }

        return SourceCredentials.Read(view.Spec, secrets);
    }

    static Decision.Decline Unreadable(ClusterView view, string secret, string error) =>
        new(
            Reason.ObjectUnreadable,
            $"the operator cannot read Secret {secret}; add {view.Namespace} to the chart's rbac.secretNamespaces:"
                + $" {error}"
        );
}
