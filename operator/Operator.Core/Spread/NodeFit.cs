using System.Globalization;
using k8s.Models;

namespace Operator.Core.Spread;

/// <summary>
/// Predicts whether the scheduler would consider a node for a pod. Free capacity and storage are not checked, so a
/// relocation must expect its new member to be placed elsewhere, or nowhere.
/// </summary>
static class NodeFit
{
    /// <summary>The prefix of the taints that mirror a node's conditions and its cordon.</summary>
    const string ConditionTaint = "node.kubernetes.io/";

    /// <summary>Returns whether the pod may run on the node, at least once the node is available.</summary>
    public static bool IsEligible(V1Node node, V1PodSpec pod) =>
        pod.NodeSelector?.All(label => node.GetLabel(label.Key) == label.Value) != false
        && pod.Affinity?.NodeAffinity?.RequiredDuringSchedulingIgnoredDuringExecution?.NodeSelectorTerms.Any(term =>
            Matches(node, term)
        ) != false
        && BlockingTaints(node).All(taint => IsCondition(taint) || pod.Tolerations?.Any(Tolerates(taint)) == true);

    /// <summary>Returns whether the node is healthy and not cordoned.</summary>
    public static bool IsAvailable(V1Node node) =>
        node.Spec?.Unschedulable != true
        && node.Status?.Conditions?.Any(condition => condition is { Type: "Ready", Status: "True" }) == true
        && !BlockingTaints(node).Any(IsCondition);

    static IEnumerable<V1Taint> BlockingTaints(V1Node node) =>
        node.Spec?.Taints?.Where(taint => taint.Effect != "PreferNoSchedule") ?? [];

    static bool IsCondition(V1Taint taint) => taint.Key.StartsWith(ConditionTaint, StringComparison.Ordinal);

    static Func<V1Toleration, bool> Tolerates(V1Taint taint) =>
        toleration =>
            (string.IsNullOrEmpty(toleration.Effect) || toleration.Effect == taint.Effect)
            && (string.IsNullOrEmpty(toleration.Key) || toleration.Key == taint.Key)
            && (toleration.OperatorProperty == "Exists" || (toleration.Value ?? "") == (taint.Value ?? ""));

    /// <summary>The only field that a term can select by is metadata.name.</summary>
    static bool Matches(V1Node node, V1NodeSelectorTerm term) =>
        term.MatchExpressions?.All(requirement => Matches(node.GetLabel(requirement.Key), requirement)) != false
        && term.MatchFields?.All(requirement => Matches(node.Name(), requirement)) != false;

    static bool Matches(string? value, V1NodeSelectorRequirement requirement) =>
        requirement.OperatorProperty switch
        {
            "In" => requirement.Values?.Contains(value) == true,
            "NotIn" => requirement.Values?.Contains(value) != true,
            "Exists" => value is not null,
            "DoesNotExist" => value is null,
            "Gt" => Number(value) > Number(requirement.Values?.FirstOrDefault()),
            _ => Number(value) < Number(requirement.Values?.FirstOrDefault()),
        };

    static long? Number(string? text) =>
        long.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;
}
