using System.Text.Json.Serialization;
using k8s;
using k8s.Models;
using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>
/// An isolated keyspace in a StoreCluster. The resource has no pod fields and reads no existing Secret, so it can be
/// delegated to users who are not allowed to create pods.
/// </summary>
[Resource("storecluster.io", "v1beta1", KindText, "storetenants", ShortNames = ["stt"])]
[Doc("StoreTenant is an isolated keyspace in a StoreCluster, with its own endpoint, credentials and quota.")]
[PrinterColumn(
    "Ready",
    "string",
    ".status.conditions[?(@.type==\"Ready\")].status",
    Description = "Whether the tenant is served, or is suspended as its spec requests"
)]
[PrinterColumn("Cluster", "string", ".status.clusterRef.name", Description = "The StoreCluster that serves the tenant")]
[PrinterColumn("Used", "string", ".status.usage.size", Description = "Size of the current keys and values")]
[PrinterColumn("Quota", "string", ".status.quota", Description = "The quota in effect")]
[PrinterColumn("Reason", "string", ".status.conditions[0].reason", Description = "Reason of the first condition")]
[PrinterColumn("Age", "date", ".metadata.creationTimestamp")]
[PrinterColumn("Keys", "integer", ".status.usage.keys", Description = "Number of keys", Priority = 1)]
[PrinterColumn("Endpoint", "string", ".status.endpoints[0]", Description = "The client URL", Priority = 1)]
[PrinterColumn("Message", "string", ".status.conditions[0].message", Description = "Details", Priority = 1)]
[Cel(
    $"size(self.metadata.name) <= 56 && self.metadata.name.matches('{Patterns.ClusterName}')",
    "metadata.name must start with a letter, contain no dot and have at most 56 characters, because the name of a"
        + " Service is derived from it"
)]
public sealed record StoreTenant : IKubernetesObject<V1ObjectMeta>, IHasStatus
{
    public const string KindText = "StoreTenant";

    /// <summary>
    /// Keeps the resource until its move has ended and its data is deleted. It is set only during a move or if
    /// deletionPolicy is Delete.
    /// </summary>
    public const string Finalizer = "storecluster.io/tenant-cleanup";

    /// <summary>The owner that the store records for the tenants that the operator manages.</summary>
    public const string StoreOwner = "storecluster.io/StoreTenant";

    public string ApiVersion { get; set; } = StoreCluster.ApiVersionText;

    public string Kind { get; set; } = KindText;

    public V1ObjectMeta Metadata { get; set; } = new();

    [Doc("The desired state of the tenant.")]
    public required StoreTenantSpec Spec { get; init; }

    [Doc("Most recently observed status of the tenant.")]
    public StoreTenantStatus? Status { get; init; }

    object? IHasStatus.Status => Status;

    /// <summary>
    /// The tenant's name in the store, NAMESPACE.NAME. A namespace contains no dot, so a StoreTenant can never name the
    /// data of another namespace.
    /// </summary>
    [JsonIgnore]
    public string StoreName => $"{Metadata.NamespaceProperty}.{Metadata.Name}";

    /// <summary>The cluster in the spec. This and the following references always have a namespace.</summary>
    [JsonIgnore]
    public TenantClusterReference DesiredCluster => Qualify(Spec.ClusterRef);

    /// <summary>The cluster that serves the tenant, or that will serve a new one.</summary>
    [JsonIgnore]
    public TenantClusterReference HostCluster => Qualify(Status?.ClusterRef ?? Spec.ClusterRef);

    /// <summary>The other cluster of a running or requested move, or <c>null</c> if there is none.</summary>
    [JsonIgnore]
    public TenantClusterReference? OtherCluster =>
        Qualify(Status?.Move?.OtherCluster ?? Spec.ClusterRef) is var other && other != HostCluster ? other : null;

    TenantClusterReference Qualify(TenantClusterReference cluster) =>
        cluster.Namespace is null ? cluster with { Namespace = Metadata.NamespaceProperty } : cluster;
}

public sealed record StoreTenantSpec
{
    public const string Retain = "Retain",
        Delete = "Delete";

    [Doc(
        "The StoreCluster that hosts the tenant. It must have spec.auth, serve TLS and allow this namespace in"
            + " spec.tenants. Changing this field moves the tenant to that cluster, with the same endpoint and"
            + " credentials."
    )]
    public required TenantClusterReference ClusterRef { get; init; }

    [Doc(
        "Maximum size of the tenant's current keys and values, such as 500Mi. History does not count. At the quota, new"
            + " keys are rejected with NOSPACE. If omitted, the cluster's spec.tenants.defaultQuota applies."
    )]
    [Size("1Mi", "500Mi")]
    public Quantity? Quota { get; init; }

    [Doc(
        "Limits that replace the cluster's spec.tenants.defaultLimits. They must not exceed the cluster's"
            + " spec.tenants.maxLimits."
    )]
    public TenantLimitsSpec? Limits { get; init; }

    [Doc(
        "If true, the store rejects the tenant's requests, but keeps its keys and leases. This field cannot"
            + " resume a tenant that the cluster's administrator has suspended."
    )]
    public bool? Suspend { get; init; }

    [Doc("The Secret in this namespace to which the operator writes the credentials. This field is immutable.")]
    [Cel(
        "self == oldSelf",
        "secret is immutable; set deletionPolicy to Retain, then delete and recreate the StoreTenant, which keeps its"
            + " data"
    )]
    public required TenantSecretSpec Secret { get; init; }

    [Doc(
        "Determines what happens to the data when the StoreTenant is deleted. Retain keeps the data for a new"
            + " StoreTenant with the same namespace and name. The credentials are revoked in both cases."
    )]
    [Default(Retain, Stored = true)]
    [OneOf(Retain, Delete)]
    public string DeletionPolicy { get; init; } = Retain;
}

public sealed record TenantClusterReference
{
    [Doc("Name of the StoreCluster.")]
    [Pattern(Patterns.ClusterName, "shared", MaxLength = 40)]
    public required string Name { get; init; }

    [Doc("Namespace of the StoreCluster. If omitted, the namespace of the StoreTenant is used.")]
    [Pattern(Patterns.NamespaceName, "stores", MaxLength = 63)]
    public string? Namespace { get; init; }

    public override string ToString() => Namespace is null ? Name : $"{Namespace}/{Name}";
}

public sealed record TenantSecretSpec
{
    public const string Tls = "TLS",
        EtcdClient = "EtcdClient",
        ClusterApi = "ClusterAPI",
        Password = "Password";

    [Doc(
        "Name of the Secret, which must not exist yet. For the ClusterAPI format, this is the name of the Cluster API"
            + " cluster."
    )]
    [Pattern(Patterns.ObjectName, "shop-etcd", MaxLength = 63)]
    public required string Name { get; init; }

    [Doc(
        "The keys of the Secret. TLS has ca.crt, tls.crt and tls.key. EtcdClient has etcd-client-ca.crt,"
            + " etcd-client.crt and etcd-client.key. Password has username, password and ca.crt. ClusterAPI creates the"
            + " Secrets NAME-apiserver-etcd-client (tls.crt and tls.key) and NAME-etcd (the CA as tls.crt)."
    )]
    [Default(Tls, Stored = true)]
    [OneOf(Tls, EtcdClient, ClusterApi, Password)]
    public string Format { get; init; } = Tls;
}

public sealed record StoreTenantStatus
{
    [Doc("The generation of the spec that this status describes.")]
    public long? ObservedGeneration { get; init; }

    [Doc("The StoreCluster that serves the tenant. It differs from spec.clusterRef until a move has switched over.")]
    public TenantClusterReference? ClusterRef { get; init; }

    [Doc("The move to another StoreCluster that is in progress, if any.")]
    public TenantMoveStatus? Move { get; init; }

    [Doc(
        "The tenant's name in the store, for store tenant commands and in the tenant label of metrics."
            + " Once it is set, the operator does not create the tenant again."
    )]
    public string? TenantName { get; init; }

    [Doc("True if the tenant is suspended, either by spec.suspend or with store tenant suspend.")]
    public bool? Suspended { get; init; }

    [Doc("The user that the credentials authenticate as.")]
    public string? User { get; init; }

    [Doc("The client URLs, such as https://shop-tenant.shop.svc:2379. The credentials are valid only for these URLs.")]
    [ListSet]
    public IReadOnlyList<string>? Endpoints { get; init; }

    [Doc("The quota in effect, such as 500Mi. Absent if the tenant has no quota.")]
    public string? Quota { get; init; }

    [Doc("The tenant's usage. To limit writes to the API server, small changes are reported only every ten minutes.")]
    public TenantUsageStatus? Usage { get; init; }

    [Doc("The versions of the Secret and the cluster for which the password was set. Only for the Password format.")]
    public string? PasswordVersion { get; init; }

    [Doc(
        "The client certificate or CA of the tenant that is due for renewal first. For the CA, notAfter is the time"
            + " at which its successor takes over."
    )]
    public CertificateStatus? NextRenewal { get; init; }

    [Doc(
        "Conditions of the tenant. Ready is always present. Reconciling, Stalled and Degraded are present only while"
            + " True. During a move, Reconciling or Stalled describes it. Degraded means that the tenant uses at least"
            + " 90% of its quota."
    )]
    [ListMap("type")]
    public IReadOnlyList<V1Condition>? Conditions { get; init; }
}

public sealed record TenantUsageStatus
{
    [Doc("Size of the current keys, values and leases, in bytes. This size counts toward the quota.")]
    public long Bytes { get; init; }

    [Doc("The same size, rounded for display, such as 12.5Mi.")]
    public string? Size { get; init; }

    [Doc("Number of keys.")]
    public long Keys { get; init; }

    [Doc("Number of leases.")]
    public long Leases { get; init; }

    [JsonPropertyName("updateTime")]
    [Doc("Time at which these values were read.")]
    public DateTime? UpdatedAt { get; init; }
}
