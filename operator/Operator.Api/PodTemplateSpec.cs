using k8s.Models;
using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>An ordinary pod template, merged over the operator's (<see cref="PodMerge"/>). The fields that the operator
/// depends on are protected by <see cref="PodTemplateRules"/>.</summary>
public sealed record PodTemplateSpec
{
    [Doc("Labels and annotations of the pods.")]
    public PodMetadataSpec? Metadata { get; init; }

    [Doc(
        "A Kubernetes PodSpec, such as nodeSelector: {disk: ssd}; see kubectl explain pod.spec. It is merged over the"
            + " operator's like a strategic merge patch. The containers store and backup-agent and the init containers"
            + " restore and migrate are the operator's: an entry with such a name changes that container, except for"
            + " its image, command and args. Other entries are added."
    )]
    public V1PodSpec? Spec { get; init; }
}

public sealed record PodMetadataSpec
{
    [Doc("Additional labels of the pods, such as team: payments. The operator's own labels cannot be set.")]
    [Cel(LabelText.UserKeys, LabelText.UserKeysMessage)]
    public IReadOnlyDictionary<string, string>? Labels { get; init; }

    [Doc("Additional annotations of the pods, such as example.com/owner: payments.")]
    [Cel(LabelText.UserKeys, LabelText.UserKeysMessage)]
    public IReadOnlyDictionary<string, string>? Annotations { get; init; }
}
