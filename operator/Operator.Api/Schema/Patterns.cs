namespace Operator.Api.Schema;

/// <summary>What several fields of the custom resources have to look like.</summary>
static class Patterns
{
    /// <summary>Of a Kubernetes object: a DNS subdomain, of at most 253 characters.</summary>
    public const string ObjectName = "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$";

    /// <summary>An <see cref="ObjectName"/> or the empty string.</summary>
    public const string ObjectNameOrEmpty = "^([a-z0-9]([-a-z0-9.]*[a-z0-9])?)?$";

    /// <summary>A DNS label, of at most 63 characters.</summary>
    public const string NamespaceName = "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$";

    /// <summary>Of a StoreCluster, of at most 40 characters: its members' names have room for a number behind
    /// it.</summary>
    public const string ClusterName = "^[a-z]([-a-z0-9]*[a-z0-9])?$";

    /// <summary>The store's id of a cluster, in hexadecimal, of at most 16 characters.</summary>
    public const string ClusterId = "^[0-9a-f]{1,16}$";

    /// <summary>With its zone, such as 2026-11-27T20:34:00Z, of at most 33 characters.</summary>
    public const string Moment =
        "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]{1,7})?"
        + "(Z|[+-](0[0-9]|1[0-3]):[0-5][0-9]|[+]14:00)$";

    /// <summary>The five fields of a cron expression, or a word such as @daily, of at most 100 characters.</summary>
    public const string Cron = "^[-0-9A-Za-z*,/?#@ ]+$";

    /// <summary>An IANA name, of at most 64 characters.</summary>
    public const string TimeZone = "^[A-Za-z0-9_+-]+(/[A-Za-z0-9_+-]+)*$";

    /// <summary>In the data of a Secret or ConfigMap, of at most 253 characters.</summary>
    public const string DataKey = "^[-._a-zA-Z0-9]+$";

    /// <summary>Of a container, with or without tag and digest, of at most 512 characters.</summary>
    public const string Image = "^[a-z0-9]+([._:/-]+[a-z0-9]+)*(:[A-Za-z0-9_][A-Za-z0-9_.-]*)?(@sha256:[0-9a-f]{64})?$";

    /// <summary>A relative path in a bucket or volume, such as old/etcd.db.</summary>
    public const string ObjectPath = $"^{Segments}$";

    /// <summary>An <see cref="ObjectPath"/> that may be empty, and may have a slash at either end.</summary>
    public const string ObjectPrefix = $"^/?({Segments}/?)?$";

    /// <summary>The scheme, host and port of a URL, without anchors.</summary>
    public const string Origin =
        "https?://([A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9.])?|[[][0-9A-Fa-f:.]+])(:[0-9]{1,5})?";

    /// <summary>An IPv4 or IPv6 range. The API server validates IPv6 addresses fully in the Service.</summary>
    public const string Cidr =
        $"^({Octet}[.]{Octet}[.]{Octet}[.]{Octet}/(3[0-2]|[12]?[0-9])"
        + "|[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:.]*/(12[0-8]|1[01][0-9]|[1-9]?[0-9]))$";

    const string Octet = "(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])";

    const string Segments = "[A-Za-z0-9][A-Za-z0-9_.-]*(/[A-Za-z0-9][A-Za-z0-9_.-]*)*";
}
