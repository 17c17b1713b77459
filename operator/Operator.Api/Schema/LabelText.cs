namespace Operator.Api.Schema;

/// <summary>
/// Defines the syntax of labels and annotations. Without these rules, a typo would be accepted in the StoreCluster and
/// rejected later in each child object.
/// </summary>
public static class LabelText
{
    public const string Value = "^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$";

    /// <summary>A qualified name with an optional DNS prefix, of at most 317 characters.</summary>
    public const string Name = $"^({DnsLabel}([.]{DnsLabel})*/)?" + "[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$";

    public const string ValueExample = "payments";

    public const int MaxValueLength = 63;

    /// <summary>
    /// A CEL rule that rejects the label and annotation keys that the operator uses to select its objects.
    /// </summary>
    public const string UserKeys =
        "self.all(key, !key.startsWith('storecluster.io/') && !(key in ['app.kubernetes.io/name',"
        + " 'app.kubernetes.io/instance', 'app.kubernetes.io/managed-by']))";

    public const string UserKeysMessage =
        "the label keys storecluster.io/*, app.kubernetes.io/name, app.kubernetes.io/instance and"
        + " app.kubernetes.io/managed-by are reserved for the operator; use another key";

    const string DnsLabel = "[a-z0-9]([-a-z0-9]*[a-z0-9])?";

    /// <summary>
    /// Returns whether a field contains labels. The check uses the field name, so that new fields are covered
    /// automatically.
    /// </summary>
    public static bool IsLabels(string field) => field is "labels" or "matchLabels" or "nodeSelector";

    /// <summary>
    /// Returns the validation rule for the keys of a map, or <c>null</c> if the field contains neither labels nor
    /// annotations.
    /// </summary>
    public static CelRule? KeyRule(string field) =>
        IsLabels(field) ? Keys(Name)
        // Kubernetes converts annotation keys to lowercase before it validates them.
        : field == "annotations" ? Keys($"(?i){Name}")
        : null;

    static CelRule Keys(string regex) =>
        new(
            $"self.all(key, key.matches('{regex}') && !key.matches('^[^/]{{254}}'))",
            "every key must be a qualified name, such as team or example.com/team"
        );
}
