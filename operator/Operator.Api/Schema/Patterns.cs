namespace Operator.Api.Schema;

/// <summary>Regular expressions that several fields of the custom resources share.</summary>
static class Patterns
{
    /// <summary>The name of a Kubernetes object: a DNS subdomain of at most 253 characters.</summary>
    public const string ObjectName = "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$";

    /// <summary>An <see cref="ObjectName"/> or the empty string.</summary>
    public const string ObjectNameOrEmpty = "^([a-z0-9]([-a-z0-9.]*[a-z0-9])?)?$";

    /// <summary>A DNS label of at most 63 characters.</summary>
    public const string NamespaceName = "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$";

    /// <summary>
    /// The name of a StoreCluster. It is limited to 40 characters to leave room for the numeric suffix of member names.
    /// </summary>
    public const string ClusterName = "^[a-z]([-a-z0-9]*[a-z0-9])?$";

    /// <summary>A cluster ID of at most 16 hexadecimal digits.</summary>
    public const string ClusterId = "^[0-9a-f]{1,16}$";

    /// <summary>A timestamp with a time zone, such as 2026-11-27T20:34:00Z, of at most 35 characters.</summary>
    public const string Timestamp =
        "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]{1,9})?"
        + "(Z|[+-](0[0-9]|1[0-3]):[0-5][0-9]|[+]14:00)$";

    /// <summary>A five-field cron expression or a macro such as @daily, of at most 100 characters.</summary>
    public const string Cron = "^[-0-9A-Za-z*,/?#@ ]+$";

    /// <summary>An IANA time zone name of at most 64 characters.</summary>
    public const string TimeZone = "^[A-Za-z0-9_+-]+(/[A-Za-z0-9_+-]+)*$";

    /// <summary>A key in the data of a Secret or ConfigMap, of at most 253 characters.</summary>
    public const string DataKey = "^[-._a-zA-Z0-9]+$";

    /// <summary>A container image reference with an optional tag and digest, of at most 512 characters.</summary>
    public const string Image = "^[a-z0-9]+([._:/-]+[a-z0-9]+)*(:[A-Za-z0-9_][A-Za-z0-9_.-]*)?(@sha256:[0-9a-f]{64})?$";

    /// <summary>A relative path in a bucket or volume, such as old/etcd.db.</summary>
    public const string ObjectPath = $"^{Segments}$";

    /// <summary>An <see cref="ObjectPath"/> that may be empty, and may have a slash at either end.</summary>
    public const string ObjectPrefix = $"^/?({Segments}/?)?$";

    /// <summary>The scheme, host and port of a URL. The pattern is not anchored.</summary>
    public const string Origin =
        "https?://([A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9.])?|[[][0-9A-Fa-f:.]+])(:[0-9]{1,5})?";

    /// <summary>
    /// An IPv4 or IPv6 CIDR range. IPv6 addresses are validated fully only when the API server receives the Service.
    /// </summary>
    public const string Cidr =
        $"^({Octet}[.]{Octet}[.]{Octet}[.]{Octet}/(3[0-2]|[12]?[0-9])"
        + "|[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:.]*/(12[0-8]|1[01][0-9]|[1-9]?[0-9]))$";

    const string Octet = "(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])";

    const string Segments = "[A-Za-z0-9][A-Za-z0-9_.-]*(/[A-Za-z0-9][A-Za-z0-9_.-]*)*";
}
