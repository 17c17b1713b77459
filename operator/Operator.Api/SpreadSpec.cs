using Operator.Api.Schema;

namespace Operator.Api;

public sealed record SpreadSpec
{
    public const string Preferred = "Preferred",
        Required = "Required",
        None = "None";

    /// <summary>
    /// The node labels across which members are spread by default, even if the spec does not list these labels.
    /// </summary>
    public const string Zone = "topology.kubernetes.io/zone",
        Node = "kubernetes.io/hostname";

    [Doc(
        "The node label to spread over, such as topology.kubernetes.io/zone, kubernetes.io/hostname or"
            + " example.com/rack."
    )]
    [Pattern(LabelText.Name, "topology.kubernetes.io/zone", MaxLength = 317)]
    public required string Key { get; init; }

    [Doc(
        "If set to Preferred, members are spread evenly where possible. If set to Required, a member stays unscheduled"
            + " if it would share a node with another member, or if the member counts of two zones would differ by more"
            + " than one. If set to None, this label is not used for spreading."
    )]
    [Default(Preferred)]
    [OneOf(Preferred, Required, None)]
    public string Mode { get; init; } = Preferred;

    /// <summary>
    /// Returns the effective constraints of a cluster in order: zone, any other listed labels, then node. Constraints
    /// with mode None are omitted.
    /// </summary>
    public static IReadOnlyList<SpreadSpec> Effective(StoreClusterSpec spec)
    {
        var named = spec.Spread ?? [];
        SpreadSpec GetOrDefault(string key) =>
            named.FirstOrDefault(one => one.Key == key) ?? new SpreadSpec { Key = key };
        return
        [
            .. named
                .Where(one => one.Key is not (Zone or Node))
                .Prepend(GetOrDefault(Zone))
                .Append(GetOrDefault(Node))
                .Where(one => one.Mode != None),
        ];
    }
}
