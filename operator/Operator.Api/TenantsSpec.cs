using Operator.Api.Schema;

namespace Operator.Api;

public sealed record TenantsSpec
{
    public const int DefaultMaxPerNamespace = 10;

    [Doc(
        "The namespaces whose StoreTenants may use this cluster, in addition to the cluster's own namespace. If a"
            + " namespace is no longer allowed, its tenants keep their data, but their credentials are revoked."
    )]
    public AllowedNamespacesSpec? AllowedNamespaces { get; init; }

    [Doc(
        "The namespaces of the StoreClusters to and from which tenants may move, in addition to the cluster's own"
            + " namespace. Each of the two clusters must list the other's namespace. The target of a move gets root"
            + " access to the source, so list only namespaces whose administrators you trust with all data."
    )]
    [ListSet]
    [Pattern(Patterns.NamespaceName, "stores", MaxLength = 63)]
    public IReadOnlyList<string>? MoveNamespaces { get; init; }

    [Doc(
        "The maximum number of tenants of each namespace other than the cluster's own. Tenants whose data was retained"
            + " count too. Lowering the value does not affect existing tenants."
    )]
    [Default(DefaultMaxPerNamespace)]
    [Range(1, 10_000)]
    public int MaxPerNamespace { get; init; } = DefaultMaxPerNamespace;

    [Doc("The quota of a tenant that does not set one, such as 500Mi. Default: maxQuota, or the store's default.")]
    [Size("1Mi", "500Mi")]
    public Quantity? DefaultQuota { get; init; }

    [Doc("The largest quota that a StoreTenant may request. Default: defaultQuota, or 2Gi.")]
    [Size("1Mi", "2Gi")]
    public Quantity? MaxQuota { get; init; }

    [Doc("The limits of a tenant that does not set its own. Default: maxLimits, or the store's defaults.")]
    public TenantLimitsSpec? DefaultLimits { get; init; }

    [Doc("The highest limits that a StoreTenant may request. For an omitted field, the default limit is the maximum.")]
    public TenantLimitsSpec? MaxLimits { get; init; }

    [Doc(
        "Treats every role whose only permission is read and write access to one prefix as a tenant with the default"
            + " quota and limits. Kamaji creates such a role for each control plane."
    )]
    public bool RoleTenants { get; init; }

    [Doc(
        "Creates the Secret NAME-datastore for a Kamaji DataStore. It contains the client CA (ca.crt and ca.key) and a"
            + " certificate for root (tls.crt and tls.key), so it grants full access to the cluster. This requires"
            + " tls.client.mode Mutual and a selfSigned client issuer."
    )]
    public bool DataStoreSecret { get; init; }
}

public sealed record AllowedNamespacesSpec
{
    [Doc("Names of allowed namespaces.")]
    [ListSet]
    [Pattern(Patterns.NamespaceName, "shop", MaxLength = 63)]
    public IReadOnlyList<string>? Names { get; init; }

    [Doc("Also allows the namespaces that match this label selector. An empty selector matches all namespaces.")]
    public NamespaceSelectorSpec? Selector { get; init; }
}

[Atomic]
public sealed record NamespaceSelectorSpec
{
    [Doc("Labels that a namespace must have, such as example.com/hosted: 'true'.")]
    public IReadOnlyDictionary<string, string>? MatchLabels { get; init; }

    [Doc("Requirements that a namespace's labels must meet, such as {key: plan, operator: Exists}.")]
    public IReadOnlyList<LabelRequirementSpec>? MatchExpressions { get; init; }
}

[Cel(
    "(self.operator in ['In', 'NotIn']) == (has(self.values) && size(self.values) > 0)",
    "the operators In and NotIn require values, and Exists and DoesNotExist must not have values"
)]
public sealed record LabelRequirementSpec
{
    public const string In = "In",
        NotIn = "NotIn",
        Exists = "Exists",
        DoesNotExist = "DoesNotExist";

    [Doc("The label key.")]
    [Pattern(LabelText.Name, "example.com/team", MaxLength = 317)]
    public required string Key { get; init; }

    [Doc("The relation between the label and the values.")]
    [OneOf(In, NotIn, Exists, DoesNotExist)]
    public required string Operator { get; init; }

    [Doc("The label values, for In and NotIn.")]
    [Pattern(LabelText.Value, LabelText.ValueExample, MaxLength = LabelText.MaxValueLength)]
    public IReadOnlyList<string>? Values { get; init; }
}

public sealed record TenantLimitsSpec
{
    [Doc("Maximum number of leases, such as 10000.")]
    [Range(1, 1_000_000_000)]
    public int? Leases { get; init; }

    [Doc("Maximum number of watches on each member, such as 10000.")]
    [Range(1, 1_000_000_000)]
    public int? Watches { get; init; }

    [Doc("Maximum number of connections to each member, such as 1000.")]
    [Range(1, 1_000_000_000)]
    public int? Connections { get; init; }

    [Doc("Maximum size of the writes per second through each member, such as 4Mi.")]
    [Size("1Ki", "4Mi")]
    public Quantity? WriteBytesPerSecond { get; init; }
}

public sealed record TenantsStatus
{
    [Doc("Whether the cluster accepts tenants and spec.tenants is applied.")]
    public bool Ready { get; init; }

    [Doc("Why the cluster is or is not ready for tenants, in CamelCase.")]
    public string? Reason { get; init; }

    [Doc("A description of the reason.")]
    public string? Message { get; init; }

    [Doc("Number of tenants in the store, including retained tenants and those that have no StoreTenant.")]
    public int Count { get; init; }

    [Doc("The sum of the tenants' quotas, in bytes. Tenants without a quota are not counted.")]
    public long CommittedBytes { get; init; }

    [Doc("The cluster's own quota, in bytes.")]
    public long ClusterQuotaBytes { get; init; }

    [Doc("True if the sum of the tenants' quotas exceeds the cluster's quota.")]
    public bool? Overcommitted { get; init; }

    [Doc("True while the store's tenant settings come from spec.tenants. They are reset when that field is removed.")]
    public bool? SettingsManaged { get; init; }

    [Doc("The values for a Kamaji DataStore. Present if spec.tenants.dataStoreSecret is set.")]
    public DataStoreStatus? DataStore { get; init; }
}

public sealed record DataStoreStatus
{
    [Doc("The endpoints as host:port.")]
    [ListSet]
    public IReadOnlyList<string>? Endpoints { get; init; }

    [Doc("The Secret with ca.crt, ca.key, tls.crt and tls.key.")]
    public string? SecretName { get; init; }
}
