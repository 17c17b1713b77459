using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Replication;

namespace Operator.Core.Tenants;

/// <summary>The input of one reconcile of a StoreTenant.</summary>
/// <remarks>
/// The observer stops at the first property that rules out further work. In particular, it reads no Secret for a
/// namespace that is not allowed.
/// </remarks>
public sealed record TenantView(StoreTenant Tenant, DateTime ObservedAt, string ClusterDomain)
{
    /// <summary>The cluster that this view describes.</summary>
    public TenantClusterReference ClusterRef { get; init; } = Tenant.HostCluster;

    /// <summary>
    /// The tenant as seen in <see cref="StoreTenant.OtherCluster"/>, without its Service and Secrets.
    /// </summary>
    public TenantView? OtherClusterView { get; init; }

    /// <summary>
    /// The link through which the target of a move receives the tenant, or <c>null</c> if it has none.
    /// </summary>
    public LinkState? Link { get; init; }

    /// <summary>
    /// Whether the other cluster still has the StoreTenant's user after the tenant has been deleted there.
    /// </summary>
    public bool HasUnassignedUser { get; init; }

    /// <summary>Whether a StoreRestore of the tenant is in progress. It is observed only for a move.</summary>
    public bool HasRestore { get; init; }

    /// <summary>The StoreCluster with the spec that is in effect, or <c>null</c> if it was not found.</summary>
    public StoreCluster? Cluster { get; init; }

    /// <summary>
    /// Whether the cluster allows the tenant's namespace, or <c>null</c> if the observation failed before this was
    /// known.
    /// </summary>
    public bool? IsAllowed { get; init; }

    /// <summary>The failure that ended the observation early, or <c>null</c> if none occurred.</summary>
    public ConditionValue? Failure { get; init; }

    /// <summary>Whether the cluster is not the primary. The view then has a failure and no stored tenant.</summary>
    public bool IsStandby { get; init; }

    /// <summary>Whether <see cref="Secrets"/> and <see cref="CASecret"/> were read without an error.</summary>
    public bool HasReadSecrets { get; init; }

    /// <summary>The default limits that are in effect in the store.</summary>
    public LimitValues Defaults { get; init; } = new();

    /// <summary>The tenant with this StoreTenant's name in the store, or <c>null</c> if there is none.</summary>
    public TenantRecord? Stored { get; init; }

    /// <summary>The roles of the StoreTenant's user. They are read only if the user is not in the tenant.</summary>
    public IReadOnlyList<string> UserRoles { get; init; } = [];

    /// <summary>
    /// The number of the namespace's tenants that exist or were requested earlier. They are counted only up to the
    /// cluster's maximum, and only if <see cref="Stored"/> is <c>null</c>.
    /// </summary>
    public int PrecedingTenants { get; init; }

    public V1Service? Service { get; init; }

    /// <summary>The Secret with the name <see cref="TenantNames.CASecret"/>.</summary>
    public V1Secret? CASecret { get; init; }

    /// <summary>The existing Secrets that have one of the names in <see cref="TenantSecrets.NamesOf"/>.</summary>
    public IReadOnlyList<V1Secret> Secrets { get; init; } = [];

    public bool IsObserved => Cluster is not null && Failure is null;

    /// <summary>Whether the StoreCluster is known not to exist, or is being deleted.</summary>
    public bool IsGone => Cluster is null && Failure is null;

    public string User => TenantNames.User(Tenant);

    public bool UsesPassword => Tenant.Spec.Secret.Format == TenantSecretSpec.Password;

    public V1Secret? Secret(string name) => Secrets.FirstOrDefault(secret => secret.Name() == name);
}
