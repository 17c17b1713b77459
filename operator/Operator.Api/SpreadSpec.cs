using Operator.Api.Schema;

namespace Operator.Api;

public sealed record SpreadSpec
{
    public const string Preferred = "Preferred",
        Required = "Required",
        None = "None";

    /// <summary>The labels of nodes that count without being named.</summary>
    public const string Zone = "topology.kubernetes.io/zone",
        Node = "kubernetes.io/hostname";

    [Doc("The nodes' label, such as topology.kubernetes.io/zone, kubernetes.io/hostname or example.com/rack.")]
    [Pattern(LabelText.Name, "topology.kubernetes.io/zone", MaxLength = 317)]
    public required string Key { get; init; }

    [Doc(
        "Preferred spreads evenly where it can. Required leaves a member unscheduled rather than make one zone"
            + " two members richer than another, or put two onto one node. None does not care."
    )]
    [Default(Preferred)]
    [OneOf(Preferred, Required, None)]
    public string Mode { get; init; } = Preferred;

    /// <summary>What counts for a cluster: zones, then whatever else is named, and nodes; without those that nobody
    /// cares for.</summary>
    public static IReadOnlyList<SpreadSpec> Of(StoreClusterSpec spec)
    {
        var named = spec.Spread ?? [];
        SpreadSpec Known(string key) => named.FirstOrDefault(one => one.Key == key) ?? new SpreadSpec { Key = key };
        return
        [
            .. named
                .Where(one => one.Key is not (Zone or Node))
                .Prepend(Known(Zone))
                .Append(Known(Node))
                .Where(one => one.Mode != None),
        ];
    }
}
