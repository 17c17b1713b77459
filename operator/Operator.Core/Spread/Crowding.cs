using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Spread;

/// <summary>A failure domain, such as a node or a zone, whose loss would also be the loss of the quorum.</summary>
/// <param name="Key">The node label from spec.spread.</param>
/// <param name="Domain">The value of that label.</param>
/// <param name="HasRoom">Whether an available node is in a domain that can take one more member.</param>
sealed record Crowding(string Key, string Domain, IReadOnlyList<MemberHealth> Members, bool HasRoom)
{
    public string Message =>
        $"{string.Join(", ", Members.Select(member => member.Name))} share"
        + $" {(Key == SpreadSpec.Node ? $"node {Domain}" : $"{Key}={Domain}")},"
        + " whose failure would cause a quorum loss";

    /// <summary>Returns a crowded domain, or <c>null</c> if there is none or the cluster is being resized.</summary>
    public static Crowding? Find(Diagnosis diagnosis) =>
        diagnosis.Voters.ToList() is { Count: >= 3 } voters && voters.Count == diagnosis.View.Spec.Replicas
            ? SpreadSpec
                .Effective(diagnosis.View.Spec)
                .Reverse()
                .Select(spread => Find(diagnosis.View, voters, spread.Key))
                .OfType<Crowding>()
                .MaxBy(crowding => crowding.HasRoom)
            : null;

    /// <summary>Returns how often the member shares a domain with a voter. The highest count leaves first.</summary>
    public static int Neighbors(Diagnosis diagnosis, MemberHealth member) =>
        SpreadSpec
            .Effective(diagnosis.View.Spec)
            .Sum(spread =>
                DomainOf(diagnosis.View, member, spread.Key) is { } domain
                    ? diagnosis.Voters.Count(voter =>
                        voter.Name != member.Name && DomainOf(diagnosis.View, voter, spread.Key) == domain
                    )
                    : 0
            );

    static Crowding? Find(ClusterView view, List<MemberHealth> voters, string key)
    {
        var tolerated = voters.Count - MemberList.Quorum(voters.Count);
        var placed = voters.ToLookup(voter => DomainOf(view, voter, key));
        if (placed.FirstOrDefault(domain => domain.Key is not null && domain.Count() > tolerated) is not { } crowded)
            return null;
        var nodes = (view.Nodes?.Values ?? [])
            .Where(node => DomainOf(node, key) is not null && NodeFit.IsEligible(node, crowded.First().Pod!.Spec))
            .ToList();
        var domains = nodes.Select(node => DomainOf(node, key)).Union(placed.Select(domain => domain.Key));
        // Many regions have too few zones, but only a development cluster has a single node.
        var needed = key == SpreadSpec.Node ? 2 : (voters.Count + tolerated - 1) / tolerated;
        if (domains.OfType<string>().Count() < needed)
            return null;
        var hasRoom = nodes.Any(node => NodeFit.IsAvailable(node) && placed[DomainOf(node, key)].Count() < tolerated);
        return new Crowding(key, crowded.Key!, [.. crowded], hasRoom);
    }

    static string? DomainOf(ClusterView view, MemberHealth member, string key) =>
        member.Pod?.Spec?.NodeName is not { Length: > 0 } name ? null
        : key == SpreadSpec.Node ? name
        : view.Nodes?.GetValueOrDefault(name)?.GetLabel(key);

    static string? DomainOf(V1Node node, string key) => key == SpreadSpec.Node ? node.Name() : node.GetLabel(key);
}
